"""Stepping and the time to learn are held against the right limit, and a seed that fails is never passed over."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.targets import stepping, time_to_learn
from benchmarks.targets.rows import Sample
from benchmarks.targets.setting import Setting

SETTING = Setting(Path("prl"), Path("benchmarks"), Path("python"), False, 2)
ENVIRONMENTS = ("CartPole-v1", "Pendulum-v1")


def stepping_samples(setting: Setting) -> dict[str, list[Sample]]:
    """By each row's own reading of Google Benchmark's document."""
    loops = {"stepping/CartPole-v1": 2e9, "stepping_any_angle/CartPole-v1": 1e9, "stepping/Pendulum-v1": 1.5e9}
    ratios = {"steps/s": 1e9, "over_slower_core": 1.95, "over_faster_core": 1.4}
    results = {
        "steps": {f"environment/step/{e}/float/environments:{n}": {"steps/s": 6e8} for e in ENVIRONMENTS for n in (64, 256, 1024)},
        "loops": {
            f"limit/{loop}/environments:{n}/real_time/threads:1": {"steps/s": rate * n / 1024}
            for loop, rate in loops.items()
            for n in (256, 1024)
        },
        "turns": {f"environment/in_turns/{e}/steps:32/environments:1024/threads:2/manual_time": ratios for e in ENVIRONMENTS},
    }
    timed = {"real_time": 1.0, "time_unit": "us"}
    return {
        row.name: [row.keep({"benchmarks": [{"name": name, **timed, **own} for name, own in results[row.name].items()]})] * 3
        for row in stepping.rows(setting)
    }


def test_stepping_is_held_against_the_loop_at_its_best_size_and_says_the_stricter_ratios_too() -> None:
    targets = stepping.judge(stepping_samples(SETTING), SETTING)
    assert [target.document()["value"] for target in targets] == pytest.approx([0.6] * 3 + [0.4] * 3 + [1.95] * 2)
    assert [target.verdict() for target in targets] == ["reached"] * 3 + ["missed"] * 3 + ["reached"] * 2
    assert "0.30 of the loop that knows" in targets[0].remark
    assert targets[-1].remark == "1.40 over one on the faster core"


def test_two_threads_are_not_run_on_one_core() -> None:
    one = replace(SETTING, usable_cores=1)
    assert [target.verdict() for target in stepping.judge(stepping_samples(one), one)[-2:]] == ["not run"] * 2
    assert [target.verdict() for target in time_to_learn.judge(learning_samples(one), one)] == ["measured", "not run"]


def learning_samples(setting: Setting, failing: str = "") -> dict[str, list[Sample]]:
    """A machine of 1 Gflop/s, on which the goal is first reached after 0.25 s."""
    samples = {"rate": [{"benchmarks": {time_to_learn.RATE: {"rate": 1e9}}}] * 2}
    for row in time_to_learn.rows(setting)[1:]:
        returns = (-900, -201, -300) if row.name == failing else (-900, -199, -150)
        curve = [{"seconds": 0.125 * k, "steps": 4096 * k, "evaluation_return": value} for k, value in enumerate(returns, 1)]
        samples[row.name] = [row.keep({"curve": curve, "counts": {"parameters": 1000}, "configuration": {"hyperparameters": {"epochs": 2}}})] * 2
    return samples


def test_seeds_are_the_replicates_of_the_time_to_learn_and_all_have_to_get_there() -> None:
    one_core, two_cores = time_to_learn.judge(learning_samples(SETTING, failing="cores:2, seed 7"), SETTING)
    assert (one_core.document()["value"], one_core.document()["n"]) == (pytest.approx(8192 * 14_000 / 1e9 / 0.25), 10)
    assert two_cores.document()["value"] == 0 and "9/10" in two_cores.remark
