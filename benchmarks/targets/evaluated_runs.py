"""The share of its steady speedup that a run on two cores keeps, once start-up, evaluations and the exit count too.

Both speedups come from the same two launches, so a drift of the machine between them cancels. The control evaluates
on one thread.
"""

from __future__ import annotations

from statistics import median

from benchmarks.targets.rows import Row, Sample, Samples
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from benchmarks.targets.whole_run_row import TWO_CORES, whole_run_row
from prl.measuring.estimates import speedup

TITLE = "whole runs with evaluations"
_GOAL = 0.97
# Options, and their length. Pendulum-v1 trains for prl's default number of steps. HalfCheetah-v5 is the beginning of a
# run of experiments/released/long_training.toml.
_WORK = {
    "PPO tuned, Pendulum-v1": (
        "--env Pendulum-v1 --preset tuned --envs 16 --evaluation-episodes 16",
        "--steps 100000 --evaluate-every 2",
    ),
    "PPO cleanrl, HalfCheetah-v5": (
        "--env HalfCheetah-v5 --preset cleanrl --envs 16 --steps-per-round 2048 --evaluation-episodes 2",
        "--rounds 32 --evaluate-every 16",
    ),
}
_MODES = {"serial": "", "shared": TWO_CORES, "control": f"{TWO_CORES} --evaluation-threads 1"}


def rows(setting: Setting) -> list[Row]:
    made = []
    for work, (options, length) in _WORK.items():
        serial = f"{options} {'--rounds 1 --evaluate-every 1' if setting.quick else length}"
        for mode, parallel in _MODES.items():
            made.append(whole_run_row(f"{work}: {mode}", [str(setting.prl)], f"{serial} {parallel}"))
    return made


def _share_of_rounds(run: Sample) -> float:
    return float((run["phases"]["collect"] + run["phases"]["learn"]) / run["seconds"])


def _outside_rounds(runs: list[Sample]) -> str:
    start_up = median(run["phases"]["start_up"] for run in runs)
    evaluation = median(run["phases"]["evaluate"] for run in runs)
    rest = median(run["seconds"] - sum(run["phases"].values()) for run in runs)
    return f"start-up {start_up:.3f} s, evaluation {evaluation:.3f} s, loading and exit {rest:.3f} s"


def judge(samples: Samples, setting: Setting) -> list[Target]:
    if setting.usable_cores < 2:
        return [Target(work, None, _GOAL, remark=f"needs 2 cores, {setting.usable_cores} usable") for work in _WORK]
    targets = []
    for work in _WORK:
        serial, shared, control = ([sample["runs"][0] for sample in samples[f"{work}: {mode}"]] for mode in _MODES)
        for runs, suffix, goal in (shared, "", _GOAL), (control, ", evaluated on one thread", None):
            # This ratio equals the speedup of the whole run over the speedup of its rounds.
            kept = speedup(list(map(_share_of_rounds, runs)), list(map(_share_of_rounds, serial)))
            what = f"{work}: whole over steady speedup{suffix}"
            targets.append(Target(what, kept, goal, remark=_outside_rounds(runs)))
    return targets
