"""`prl bench`, with the real programs in the folders of a build and of a portable wheel."""

import os
import subprocess
import sys

import pytest
from patience import HANG_SECONDS
from program import PRL, read_json

from prl.bench import command

ROUNDS = PRL.parent / "benchmarks/training_round"


def bench(folder, *words):
    """Runs the command on a build in which Ninja can make the rounds' program, and no other."""
    build = folder / "build"
    build.mkdir()
    (build / "prl").symlink_to(PRL)
    rules = [
        f"rule link\n  command = ln -s '{ROUNDS}' $out",
        "build benchmarks/training_round: link",
        "build training_round user_module: phony benchmarks/training_round\n",
    ]
    (build / "build.ninja").write_text("\n".join(rules))
    words = [sys.executable, "-c", "from prl.program import main; main()", "bench", *words]
    variables = os.environ | {"PRL_PROGRAM": str(build / "prl"), "PYTHONPATH": str(command.SUITE / "python")}
    return subprocess.run(words, cwd=folder, env=variables, capture_output=True, text=True, timeout=HANG_SECONDS)


def test_it_builds_what_the_filter_needs_and_writes_below_the_working_folder(tmp_path):
    ended = bench(tmp_path, "^a2c/round/threads/workers:2$", "--repetitions", "2", "--min-time", "0.001")
    assert ended.returncode == 0, ended.stderr
    results = read_json(tmp_path / "results/bench/training_round.json")["benchmarks"]
    assert [result["name"].split("/")[2] for result in results] == ["serial", "serial", "threads", "threads"]


def test_its_list_has_only_names(tmp_path):
    assert bench(tmp_path, "^a2c/round/auto$", "--list").stdout == "a2c/round/auto\n"


def test_a_program_that_the_build_lacks_gets_a_way_on(tmp_path):
    ended = bench(tmp_path, "^product/")
    assert ended.returncode == 1 and "make bench" in ended.stderr


@pytest.mark.parametrize(("instructions", "folder"), [("AVX2", "lib/x86-64-v3"), ("SSE2", "bin/benchmarks")])
def test_a_portable_wheel_times_the_code_that_prl_runs(tmp_path, monkeypatch, instructions, folder):
    for name in ("bin/benchmarks", "lib/x86-64-v3", "lib/x86-64-v4"):
        (tmp_path / name).mkdir(parents=True)
        (tmp_path / name / ROUNDS.name).symlink_to(ROUNDS)
    monkeypatch.setattr(command, "machine_of", lambda _: {"instruction_set": instructions})
    assert {row.program.parent for row in command._installed_rows(tmp_path / "bin", "round")} == {tmp_path / folder}
