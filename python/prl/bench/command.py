"""`prl bench FILTER`, which runs the benchmark programs of a checkout's build or of a wheel."""

from __future__ import annotations

import subprocess
from functools import partial
from pathlib import Path

from prl.bench.filters import select
from prl.bench.limits.document import machine_of
from prl.bench.needed_programs import rows_built_by
from prl.bench.options import measuring_parser
from prl.bench.programs import Benchmark, find_benchmarks
from prl.bench.running import run_selection
from prl.errors import Error
from prl.executable import program
from prl.launcher import BenchmarkError
from prl.suite import SUITE

_LEVELS = {"AVX2": "x86-64-v3", "AVX-512": "x86-64-v4"}
_EXAMPLE = "prl bench '^ppo/round/threads/workers:2$'"


def _build(build: Path, targets: set[str]) -> None:
    """Calls Ninja under the Makefile's lock. make would configure anew, without the user's CMAKE_ARGS."""
    jobs = subprocess.check_output([SUITE / "tools/jobs.sh"], text=True).strip()
    command = ["flock", "build.lock", "ninja", "-j", jobs, *sorted(targets)]
    # Ninja's lines go to standard error, since scripts read the names of --list from standard output.
    if subprocess.run(command, cwd=build, stdout=2, check=False).returncode != 0:
        raise OSError(0, "the benchmarks could not be built; `make bench` also installs what they need", str(build))


def _installed_rows(folder: Path, pattern: str) -> list[Benchmark]:
    # A portable wheel has the rounds once for each level of x86-64. They must use the same instructions as prl.
    level = _LEVELS.get(machine_of(folder)["instruction_set"])
    rows = []
    for row in find_benchmarks(folder / "benchmarks"):
        of_level = folder.parent / f"lib/{level}/{row.program.name}"
        rows.append(Benchmark(of_level, row.name) if of_level.is_file() else row)
    try:
        select(rows, pattern)
    except BenchmarkError as error:
        others = "This installation has the whole rounds and the codecs. For the others, run `make bench` in a clone."
        raise BenchmarkError(f"{error}\n{others}") from error
    return rows


def _run(words: list[str]) -> int:
    parser = measuring_parser("prl bench", Path("results/bench"))
    parser.description = f"{parser.description} In a checkout, it first builds the programs that the filter needs."
    parser.add_argument("pattern", nargs="?", metavar="FILTER", help=f"the same as --filter, as in {_EXAMPLE}")
    build = program().parent
    parser.set_defaults(filter=None, build=build)
    arguments = parser.parse_args(words)
    if arguments.pattern and arguments.filter:
        raise BenchmarkError("give one filter, in which | separates the alternatives")
    if not (arguments.pattern or arguments.filter or arguments.list):
        raise BenchmarkError(f"give --list or a filter, as in {_EXAMPLE}; in a clone, make bench runs the standard set")
    arguments.filter = arguments.pattern or arguments.filter or "."
    if (build / "build.ninja").is_file():
        rows = rows_built_by(partial(_build, build), arguments.filter, build / "benchmarks")
    else:
        rows = _installed_rows(build, arguments.filter)
    return run_selection(rows, arguments)


def main(words: list[str]) -> int:
    try:
        return _run(words)
    except BenchmarkError as error:
        raise Error(str(error)) from error
