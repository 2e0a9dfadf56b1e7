"""A row fails if the part that it times skips some of its work. Here the MPI library loses one result."""

import json
import subprocess

import pytest
from program import PRL

from prl.bench.programs import mpirun

# Each wrapper loses the data of one large call, the fifth, so that the first and the last result are still right.
SKIPPING_MPI = """
#include <dlfcn.h>
using Word = void*;
static bool is_lost(int count) {
  static int calls = 0;
  return count >= 4096 && ++calls % 1000 == 5;
}
extern "C" int MPI_Allreduce(Word from, Word to, int count, Word type, Word operation, Word world) {
  const auto real = reinterpret_cast<decltype(&MPI_Allreduce)>(dlsym(RTLD_NEXT, "MPI_Allreduce"));
  return is_lost(count) ? 0 : real(from, to, count, type, operation, world);
}
extern "C" int MPI_Irecv(Word to, int count, Word type, int from, int tag, Word world, Word request) {
  static char elsewhere[1 << 20];
  const auto real = reinterpret_cast<decltype(&MPI_Irecv)>(dlsym(RTLD_NEXT, "MPI_Irecv"));
  return real(is_lost(count) ? elsewhere : to, count, type, from, tag, world, request);
}
"""


@pytest.fixture(scope="module")
def skipping_library(tmp_path_factory):
    library = tmp_path_factory.mktemp("skipping") / "mpi.so"
    command = ["c++", "-shared", "-fPIC", "-xc++", "-", "-o", library, "-ldl"]
    subprocess.run(command, input=SKIPPING_MPI, text=True, check=True)
    return library


@pytest.mark.parametrize(
    ("name", "row"),
    [
        ("agreement", "all_reduce/mpi_library/floats:9000/"),
        ("agreement", "all_reduce/mpi_ring/floats:9000/"),
        ("agreement", "update/mpi/"),
        ("transport", "round_trip/mpi/bytes:4096/"),
        ("transport", "stream/mpi/bytes:16384/"),
    ],
)
def test_a_row_fails_if_one_result_is_lost(tmp_path, skipping_library, name, row):
    program = PRL.parent / "benchmarks" / name
    output = tmp_path / "out.json"

    def errors(*variables):
        flags = [f"--benchmark_filter={row}", "--benchmark_min_time=0.1", f"--benchmark_out={output}"]
        command = [*mpirun(2, program), "env", *variables, program, *flags]
        status = subprocess.run(command, capture_output=True, timeout=120, check=False).returncode
        return status != 0, [
            bool(result.get("error_occurred")) for result in json.loads(output.read_text())["benchmarks"]
        ]

    assert errors() == (False, [False])
    assert errors(f"LD_PRELOAD={skipping_library}") == (True, [True])
