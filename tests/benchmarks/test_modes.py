"""Which mode is said to pay, for a stand-in of the runner whose speeds are known."""

from __future__ import annotations

import json
import math
import sys
from pathlib import Path
from typing import Any

import pytest

from benchmarks import modes
from benchmarks.modes import MODES, Measured, Mode, UsageError
from prl.study.machine.build import BuildError
from prl.statistics import paired_ratio

# Speed by workers: steps that wait for each other, but for MPI ranks, which there are none of.
PRL = """#!{python}
import json, sys
if sys.argv[1] == "list":
    print(json.dumps({{"schema_version": 1, "build": {{"source_digest": "5"}}, "machine": {{"cpu": "c", "usable_cores": 2}}, "cells": []}}))
    sys.exit(0)
given = dict(zip(sys.argv[2::2], sys.argv[3::2]))
if given["--collect"] == "mpi" or given.get("--env") == "Nowhere-v0":
    sys.exit("prl: there is no such thing")
if "--agreement" in given:
    speed = 50
else:
    speed = 100 * int(given.get("--workers", 1)) * (0.5 if given["--collect"] == "processes" else 1)
total = 1000 / speed
part = {{"transfer_seconds": total / 100}}
json.dump({{
    "schema_version": 1, "kind": "train", "configuration": {{}}, "machine": {{"cpu": "c"}},
    "provenance": {{"source_digest": "5", "instruction_set": ""}},
    "steps_per_second": speed, "oversubscribed": False, "communication": {{"weights": part, "trajectories": part}},
    "seconds": {{"rounds": [{{"total": total, "collect": 0.75 * total, "learn": 0.25 * total}}]}},
}}, open(given["--record"], "w"))
"""


@pytest.fixture
def build(tmp_path: Path) -> Path:
    program = tmp_path / "prl"
    program.write_text(PRL.format(python=sys.executable))
    program.chmod(0o755)
    return tmp_path


def run(build: Path, monkeypatch: pytest.MonkeyPatch, *words: str) -> int:
    monkeypatch.setattr(sys, "argv", ["modes", "--build", str(build), "--output", str(build / "out"), *words])
    monkeypatch.setattr(modes, "write_report", lambda *_: "")
    return modes.main()


def test_the_fastest_mode_is_named_with_its_command(
    build: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(build, monkeypatch, "--workers", "2,4", "--passes", "3", "--step-cost", "wait:1ms") == 0
    said = capsys.readouterr().out
    assert said.startswith(f"modes: {len(modes.modes([2, 4]))} modes, 3 launches each; a line follows every launch\n")
    assert "the fastest: threads (4 workers), 4.00 [4.00, 4.00] times the serial code" in said
    assert "as fast, as far as these launches show: learner threads (4 rollout workers, 2 learners); pipelined threads (4 workers); asynchronous threads (4 workers)" in said
    assert "build/prl train --step-cost wait:1ms --collect threads --workers 4\n" in said
    assert "not run: MPI (4 workers): there is no such thing (exit status 1)" in said
    document: dict[str, Any] = json.loads((build / "out" / "modes.json").read_text())
    assert len(document["samples"]) == 1 + 2 * sum(row.place != "mpi" for row in MODES)
    assert len(document["not_run"]) == 2 * sum(row.place == "mpi" for row in MODES)


def test_no_mode_pays_where_none_is_faster(
    build: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(modes, "MODES", [row for row in MODES if row.form.all_reduces])
    assert run(build, monkeypatch, "--workers", "2", "--passes", "3") == 0
    assert "no mode is clearly faster than the serial code" in capsys.readouterr().out


@pytest.mark.parametrize("launches", ["1", "2"])
def test_one_or_two_launches_each_decide_nothing(
    build: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], launches: str
) -> None:
    assert run(build, monkeypatch, "--workers", "2", "--passes", launches) == 0
    said = capsys.readouterr().out
    assert "so few launches can't tell which mode is faster than the serial code: give --passes 5 or more" in said
    assert "no mode is clearly faster" not in said


@pytest.mark.parametrize(
    ("cores", "problem", "expected"),
    [
        (2, [], [2]),
        (6, [], [4, 6]),  # 4 share 16 environments evenly
        (64, [], [16]),
        (12, ["--envs", "8"], [8]),
        (12, ["--envs=10", "--step-cost", "wait:1ms"], [10]),
        (4, ["--step-cost", "wait:1ms"], [4, 16]),
        (12, ["--envs", "7"], [7]),
        (2, ["--envs", "7"], [2]),
    ],
)
def test_workers_are_as_many_as_cores_and_share_the_environments_evenly(
    cores: int, problem: list[str], expected: list[int]
) -> None:
    assert modes.numbers_of_workers(None, problem, cores) == expected


def test_a_machine_on_which_no_parallel_mode_runs_is_told_so(
    build: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(modes, "_PLACES", {"mpi": "MPI ranks"})
    assert run(build, monkeypatch, "--passes", "3") == 1
    said = capsys.readouterr().out
    assert "no parallel mode could be run" in said and "no mode is clearly faster" not in said


def judged(**speeds: list[float]) -> list[Measured]:
    """Of modes whose launches made so many steps a second."""
    chosen = [*modes.modes([]), *(Mode(label, "--workers 2") for label in speeds)]
    (serial, *_) = chosen
    samples = {serial.label: [100.0] * 5, **speeds}
    return modes.judge(chosen, {label: [{"steps_per_second": speed} for speed in taken] for label, taken in samples.items()})


def test_a_mode_that_surely_pays_is_named_beside_one_with_a_lucky_launch() -> None:
    said = modes.conclusion(judged(lucky=[90.0, 90.0, 90.0, 90.0, 900.0], sure=[150.0] * 5), [])
    assert said[0].startswith("the fastest: sure, 1.50 ")
    assert said[1] == "as fast, as far as these launches show: lucky"


def test_two_lucky_launches_neither_win_nor_cost_a_victory() -> None:
    said = modes.conclusion(judged(early=[300.0, 300.0, 120.0, 120.0, 120.0], steady=[110.0] * 5), [])
    assert said[0].startswith("the fastest: early, 1.20 ")
    said = modes.conclusion(judged(early=[300.0, 300.0, 101.0, 102.0, 101.0], steady=[101.0] * 5), [])
    assert said[0] == "no mode is clearly faster than the serial code"


def test_two_launches_that_lie_far_apart_have_no_interval() -> None:
    gain = modes.times_as_fast([100.0, 1000.0], [100.0, 100.0], 49)
    assert gain.value == 5.5 and math.isnan(gain.low)


def test_a_build_that_is_missing_is_made_or_another_named(build: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(BuildError, match="run `make build` first, or name another build$"):
        run(build / "none", monkeypatch)


def test_a_problem_that_the_serial_code_refuses_is_a_failure(
    build: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(build, monkeypatch, "--env", "Nowhere-v0") == 1
    assert capsys.readouterr().err == "modes: the serial code: there is no such thing (exit status 1)\n"
    assert not (build / "out").exists()


def test_shares_are_of_all_launches() -> None:
    samples = [{"steps_per_second": 1.0, "seconds": {"total": t, "collect": c, "learn": t - c, "move": 0.1}}
               for t, c in ((1.0, 0.5), (3.0, 0.5))]  # fmt: skip
    (mode,) = modes.modes([])
    measured = Measured(mode, samples, paired_ratio([1.0], [1.0]))
    assert [measured.share(phase) for phase in ("collect", "learn", "move")] == pytest.approx([0.25, 0.75, 0.05])
    assert modes.table([measured], 2).rows[0].cells[-3:] == ("25 %", "75 %", "5.0 %")


def test_a_problem_may_say_how_long_it_runs() -> None:
    assert modes.length_of_run([]) == ["--rounds", "3", "--warmup-rounds", "1"]
    assert modes.length_of_run(["--steps=8192", "--warmup-rounds", "0"]) == []


def measured(label: str, *speeds: float) -> Measured:
    """Beside a serial code with 100 steps a second."""
    samples = [{"steps_per_second": speed} for speed in speeds]
    return Measured(Mode(label, "--collect threads"), samples, paired_ratio(speeds, [100.0] * len(speeds)))


def test_launches_that_scatter_more_than_they_differ_tell_nothing_apart() -> None:
    scattered = measured("scattered", 90.0, 200.0, 95.0, 110.0, 105.0)
    assert modes.conclusion([scattered], [])[0] == "no mode is clearly faster than the serial code"
    fast, level = measured("fast", 300.0, 310.0, 290.0, 305.0, 295.0), measured("level", 280.0, 320.0, 290.0, 300.0, 298.0)
    _, as_fast, _ = modes.conclusion([fast, level, scattered], [])
    assert as_fast == "as fast, as far as these launches show: level"


def test_workers_that_wait_need_no_core() -> None:
    assert modes.numbers_of_workers(None, ["--step-cost", "busy:1ms"], 4) == [4]
    assert modes.numbers_of_workers(None, ["--step-cost", "wait:1ms"], 4) == [4, 16]
    assert modes.numbers_of_workers(None, ["--envs", "8", "--step-cost", "wait:1ms"], 4) == [4, 8]
    assert modes.numbers_of_workers(None, ["--envs=8", "--step-cost=wait:1ms"], 4) == [4, 8]
    assert modes.numbers_of_workers("8,2", [], 3) == [2, 8]


@pytest.mark.parametrize("words", [["--workers", "1"], ["--workers", "two"], ["--passes", "0"], ["--schedule", "pipelined"],
                                   ["--algorithm", "sarsa"], ["--algorithm=q-learning"]])  # fmt: skip
def test_bad_input_says_what_to_give(words: list[str]) -> None:
    with pytest.raises(UsageError, match="give|leave it out"):
        arguments, problem = modes.parse_arguments(words)
        modes.numbers_of_workers(arguments.workers, problem, 2)
