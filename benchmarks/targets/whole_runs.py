"""Whole runs of PPO on two cores, as a share of what two unrelated serial runs get from the same cores.

Virtual cores often slow each other down, so the limit of a speedup is measured and not taken to be 2. The mode is a
thread for each network, which ends with the serial run's parameters. second_core.py compares it with all-reduce.
"""

from __future__ import annotations

from benchmarks.targets.rows import Row, Samples
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from benchmarks.targets.whole_run_row import TWO_CORES, runs_per_second, whole_run_row
from prl.measuring.estimates import speedup

TITLE = "whole runs on two cores"
_GOAL = 0.9
# Options, and the steps of a serial run of about a second.
_WORK = {
    "PPO tuned, Pendulum-v1": ("--env Pendulum-v1 --preset tuned --envs 16", 100_000),
    "PPO cleanrl, HalfCheetah-v5": ("--env HalfCheetah-v5 --preset cleanrl --envs 8", 30_000),
}


def rows(setting: Setting) -> list[Row]:
    program = [str(setting.prl)]
    made = []
    for work, (options, steps) in _WORK.items():
        serial = f"{options} --rounds 1" if setting.quick else f"{options} --steps {steps}"
        made += [
            whole_run_row(f"{work}: serial", program, serial),
            whole_run_row(f"{work}: two cores", program, f"{serial} {TWO_CORES}"),
            whole_run_row(f"{work}: two unrelated runs", program, serial, copies=2),
        ]
    return made


def judge(samples: Samples, setting: Setting) -> list[Target]:
    if setting.usable_cores < 2:
        return [Target(work, None, _GOAL, remark=f"needs 2 cores, {setting.usable_cores} usable") for work in _WORK]
    targets = []
    for work in _WORK:
        serial = runs_per_second(samples[f"{work}: serial"])
        parallel = runs_per_second(samples[f"{work}: two cores"])
        unrelated = runs_per_second(samples[f"{work}: two unrelated runs"])
        targets += [
            Target(f"{work}: two cores over one", speedup(parallel, serial), None),
            Target(f"{work}: two unrelated runs over one", speedup(unrelated, serial), None),
            Target(f"{work}: two cores over two unrelated runs", speedup(parallel, unrelated), _GOAL),
        ]
    return targets
