"""Steady rounds of PPO on two cores, as a share of two serial runs that wait for each other just as often.

At every barrier the faster core waits for the slower one, so no synchronous mode can be expected to double the speed.
A launch of benchmarks/barrier/barrier_limit.cpp times both in turns, and is one replicate.
"""

from __future__ import annotations

from collections.abc import Sequence

from benchmarks.targets.rows import OUTPUT, Row, Sample, Samples
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.measuring.estimates import speedup
from prl.statistics import Estimate

TITLE = "the limit that barriers set"
PROGRAM = "barrier/barrier_limit"
_GOAL = 0.93
# Options, and the rounds of a launch of two to three seconds.
_WORK = {
    "PPO tuned, Pendulum-v1": ("--env Pendulum-v1 --preset tuned --envs 16", 20),
    "PPO cleanrl, HalfCheetah-v5": ("--env HalfCheetah-v5 --preset cleanrl --envs 8", 12),
}


def rows(setting: Setting) -> list[Row]:
    made = []
    for work, (options, rounds) in _WORK.items():
        arguments = f"{options} --warmup-rounds 1 --rounds {1 if setting.quick else rounds} --record {OUTPUT}"
        made.append(Row(work, [str(setting.benchmark_programs / PROGRAM), *arguments.split()], dict))
    return made


def _ratio(launches: list[Sample], one: str, other: str, phases: Sequence[str] = ("collect", "learn")) -> Estimate:
    """The steps per second of one subject over those of another."""

    def speed(launch: Sample, subject: str) -> float:
        turns = launch["turns"][subject]
        seconds = sum(turn[phase] for turn in turns for phase in phases)
        return float(sum(turn["steps"] for turn in turns) / seconds)

    return speedup([speed(launch, one) for launch in launches], [speed(launch, other) for launch in launches])


def judge(samples: Samples, setting: Setting) -> list[Target]:
    if setting.usable_cores < 2:
        return [Target(work, None, _GOAL, remark=f"needs 2 cores, {setting.usable_cores} usable") for work in _WORK]
    targets = []
    for work in _WORK:
        launches = samples[work]
        limit = _ratio(launches, "barrier", "serial")
        halving = f"half rounds alone have {_ratio(launches, 'halved', 'serial').value:.2f} of the serial speed"
        share = _ratio(launches, "mode", "barrier")
        collection = _ratio(launches, "mode", "barrier", ["collect"])
        learning = _ratio(launches, "mode", "barrier", ["learn"])
        phases = f"collection {collection.value:.2f}, learning {learning.value:.2f}"
        targets += [
            Target(f"{work}: steady speedup", _ratio(launches, "mode", "serial"), None),
            Target(f"{work}: speedup at the barrier limit", limit, None, remark=halving),
            Target(f"{work}: share of the barrier limit", share, _GOAL, remark=phases),
        ]
    return targets
