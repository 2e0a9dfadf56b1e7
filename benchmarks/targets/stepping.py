"""Stepping environments, by what the same cores do in the same pass.

  one core       steps/s with rewards, ends and resets, over those of a vectorised loop of the dynamics alone    at least 0.5
  two threads    seconds of one thread on the slower of their two cores, over theirs                             at least 1.9

The loop has a polynomial sine for any angle. CartPole-v1 also has one that knows the angles of an episode, which is the limit
in the tables of `make bench`: the remark has the share of that one.

Two threads with equal parts end when the slower one does, and virtual cores differ by half from moment to moment. So the
benchmark has one thread on either core and two on both in turns of milliseconds. The remark has the ratio to the faster core:
what somebody gains who would have had that one.
"""

from __future__ import annotations

from statistics import fmean

from benchmarks.targets.rows import Row, Samples, by_benchmark, repeated_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.measuring.estimates import speedup

TITLE = "stepping against its limits"
LOOP_LINE = 0.5
TWO_THREADS_LINE = 1.9
_LOOPS = {"CartPole-v1": "stepping_any_angle", "Pendulum-v1": "stepping"}
_BATCHES = (64, 256, 1024)
_LOOP_BATCHES = (256, 1024)
_RATIOS = ("over_slower_core", "over_faster_core")


def _step(environment: str, count: int) -> str:
    return f"environment/step/{environment}/float/environments:{count}"


def _loops(environment: str, subject: str) -> list[str]:
    return [f"limit/{subject}/{environment}/environments:{count}/threads:1" for count in _LOOP_BATCHES]


def _in_turns(environment: str) -> str:
    return f"environment/in_turns/{environment}/steps:32/environments:1024/threads:2"


def rows(setting: Setting) -> list[Row]:
    steps = [_step(environment, count) for environment in _LOOPS for count in _BATCHES]
    loops = {name for environment, own in _LOOPS.items() for subject in (own, "stepping") for name in _loops(environment, subject)}
    made = [
        repeated_row("steps", setting, "environment_stepping", steps),
        repeated_row("loops", setting, "limits/bare_stepping", sorted(loops)),
    ]
    if setting.usable_cores >= 2:
        made.append(repeated_row("turns", setting, "environment_stepping", [*map(_in_turns, _LOOPS)], _RATIOS))
    return made


def _share_of_loop(rates: dict[str, list[float]], environment: str, count: int) -> Target:
    def best(subject: str) -> list[float]:
        return [max(of_pass) for of_pass in zip(*(rates[name] for name in _loops(environment, subject)), strict=True)]

    own, subject = rates[_step(environment, count)], _LOOPS[environment]
    remark = f"{fmean(own) / 1e6:.0f} M steps/s"
    if subject != "stepping":
        remark += f"; {fmean(own) / fmean(best('stepping')):.2f} of the loop that knows an episode's angles"
    return Target(f"{count} {environment}: of the bare loop", speedup(own, best(subject)), LOOP_LINE, remark=remark)


def _two_threads(samples: Samples, setting: Setting, environment: str) -> Target:
    what = f"1024 {environment}: two threads over one on the slower core"
    if setting.usable_cores < 2:
        return Target(what, None, TWO_THREADS_LINE, remark=f"needs 2 cores, {setting.usable_cores} usable")
    slower, faster = (by_benchmark({"turns": samples["turns"]}, ratio)[_in_turns(environment)] for ratio in _RATIOS)
    remark = f"{fmean(faster):.2f} over one on the faster core"
    return Target(what, speedup(slower, [1.0] * len(slower)), TWO_THREADS_LINE, remark=remark)


def judge(samples: Samples, setting: Setting) -> list[Target]:
    rates = by_benchmark(samples, "rate")
    shares = [_share_of_loop(rates, environment, count) for environment in _LOOPS for count in _BATCHES]
    return shares + [_two_threads(samples, setting, environment) for environment in _LOOPS]
