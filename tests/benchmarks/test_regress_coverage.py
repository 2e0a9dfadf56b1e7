"""The check's rows against the real programs: they exist, they run, and they cover all that `prl list` has."""

import json
import math
import re
import shutil
import subprocess

import pytest
from program import PRL, ROOT

from benchmarks.regress.callgrind import count_instructions
from benchmarks.regress.footprint import peak_bytes
from benchmarks.regress.intended import read_intended
from benchmarks.regress.learning import TASKS, compare_learning, train
from benchmarks.regress.quick_set import QUICK_SET, ROWS_OF_PROGRAM, is_timed
from benchmarks.regress.record import read_base
from prl.bench.results import short_name
from tests.quality.planted import LEARNING_FAULT, PLANTS, planted_text

# A round's name has no word for a central learner, inference at the workers or the synchronous schedule.
UNNAMED = {"none", "workers", "lock-step"}
WORD_IN_NAMES = {"all-reduce": "split", "free-running": "free", "learner": "remote"}


def test_every_algorithm_and_parallel_choice_is_gated():
    listed = json.loads(subprocess.check_output([PRL, "list", "--json"]))
    cells = [cell for cell in listed["cells"] + listed["tabular_cells"] if cell["available"]]
    algorithms = {cell["algorithm"] for cell in cells}
    timed = [*QUICK_SET, *filter(is_timed, (f"{algorithm}/round/serial/workers:1" for algorithm in algorithms))]
    assert algorithms <= {name.split("/")[0] for name in timed}
    assert is_timed("unknown/round/serial/workers:1") and not is_timed("a2c/round/serial/workers:1")
    assert algorithms <= {task.split("/")[1] for task in TASKS}
    rounds = [name for name in QUICK_SET if re.search("/round/|^tabular/", name)]
    words = set(re.split("[/_]", "/".join(rounds)))
    for choice in ("collect", "agreement", "schedule", "inference"):
        values = {cell[choice] for cell in cells if choice in cell} - UNNAMED
        assert {WORD_IN_NAMES.get(value, value) for value in values} <= words


@pytest.mark.parametrize("program", ROWS_OF_PROGRAM)
def test_the_gated_rows_exist(program):
    path = PRL.parent / "benchmarks" / program
    if program == "simulator_stepping" and not path.exists():
        pytest.skip("it is built only with MuJoCo")
    names = subprocess.check_output([path, "--benchmark_list_tests=true"], text=True).splitlines()
    assert set(ROWS_OF_PROGRAM[program]) <= set(map(short_name, names))


def test_every_plant_has_a_gated_row():
    assert {plant.named for plant in PLANTS.values()} <= set(QUICK_SET)
    assert LEARNING_FAULT.named in TASKS
    planted_text((ROOT / LEARNING_FAULT.file).read_text(), LEARNING_FAULT, 1)


@pytest.mark.parametrize("task", ["learning/a2c", "learning/q-learning"])
def test_a_program_has_its_own_digest_and_reaches_the_target(task):
    learned = compare_learning(PRL, PRL, [task])
    assert not learned.steps and "digest" in learned.findings[0].verdict
    assert math.isfinite(train(PRL, "head", task, 1).steps_to_target)


def test_peak_memory_is_the_programs_and_not_the_checks(tmp_path):
    program = tmp_path / "prl"
    program.write_text("#!/bin/sh\ndd if=/dev/zero of=/dev/null bs=24M count=1\n")
    program.chmod(0o755)
    assert 24 <= peak_bytes(program, "peak memory: replay") / 2**20 < 34


@pytest.mark.skipif(not (shutil.which("valgrind") and shutil.which("c++")), reason="`make regress` installs Valgrind")
def test_valgrind_counts_each_loop_by_itself(tmp_path):
    source = r"""#include <stdio.h>
    extern "C" void prl_counted_iteration(int n) { for (int i = 0; i < n; ++i) {} }
    int main() {
      for (int n = 10000; n <= 10300; n += 300) { prl_counted_iteration(n); fprintf(stderr, "counted %d\n", n); }
    }"""
    subprocess.run(["c++", "-x", "c++", "-", "-o", tmp_path / "loops"], input=source, text=True, check=True)
    fewer, more = count_instructions(tmp_path / "loops").values()
    assert more / fewer == pytest.approx(1.03, abs=1e-4)


def test_the_declared_intentions_and_a_record_of_version_2_open():
    assert read_intended(ROOT)
    base = read_base(ROOT / "tests/stored/96d99820/regress.json")
    assert base.seconds == {"toy/a": [0.002] * 5}
    assert base.pattern == "toy/"
    assert ("redefined", "reinforce/round/*") in [(entry.kind, entry.rows) for entry in base.intended]
