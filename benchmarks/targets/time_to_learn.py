"""Seconds until PPO with preset `fast` has a mean return of -200 on Pendulum-v1, on one core and on two:

  share of the limit = (operations of the steps until then / multiply-add rate of the same run) / seconds

A replicate is a seed, with the mean of its launches. Evaluations are those of the comparison with other libraries, and no clock
runs during them. Where a seed does not get there, the share is 0.
"""

from __future__ import annotations

from dataclasses import asdict
from statistics import fmean

from benchmarks.compare.reaching import arrival, own_options
from benchmarks.peers.training import GOALS
from benchmarks.table import time_text
from benchmarks.targets.rows import Row, Sample, Samples, by_benchmark, prl_row, repeated_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.measuring.estimates import speedup
from prl.statistics import Estimate

TITLE = "seconds to learn, as a share of the limit"
RATE = "limit/multiply_add/threads:1"
_ENVIRONMENT = "Pendulum-v1"
_GOAL = GOALS[_ENVIRONMENT].mean_return
_MODES = {1: "--collect serial", 2: "--collect threads --workers 2 --learner-threads 2 --shards 1"}


def _seeds(setting: Setting) -> range:
    return range(1, 3 if setting.quick else 11)


def _name(cores: int, seed: int) -> str:
    return f"cores:{cores}, seed {seed}"


def _of_record(record: Sample) -> Sample:
    # Two operations a weight for acting, and three times that in each epoch.
    flops = 2 * record["counts"]["parameters"] * (1 + 3 * record["configuration"]["hyperparameters"]["epochs"])
    return {**asdict(arrival(record, _GOAL)), "flops_per_step": flops}


def _training(setting: Setting, cores: int, seed: int) -> Row:
    run = prl_row(_name(cores, seed), setting, f"--env {_ENVIRONMENT} {own_options(_ENVIRONMENT, seed)} {_MODES[cores]}")
    return Row(run.name, run.command, _of_record)


def rows(setting: Setting) -> list[Row]:
    runs = [_training(setting, cores, seed) for seed in _seeds(setting) for cores in _MODES if cores <= setting.usable_cores]
    return [repeated_row("rate", setting, "limits/multiply_add", [RATE]), *runs]


def _target(samples: Samples, setting: Setting, cores: int) -> Target:
    what = f"{_ENVIRONMENT} to {_GOAL:.0f}, cores:{cores}"
    if setting.usable_cores < cores:
        return Target(what, None, None, remark=f"needs {cores} cores, {setting.usable_cores} usable")
    seeds = [samples[_name(cores, seed)] for seed in _seeds(setting)]
    reached = sum(all(launch["reached"] for launch in launches) for launches in seeds)
    remark = f"{reached}/{len(seeds)} reached"
    if reached < len(seeds):
        return Target(what, Estimate(0.0, 0.0, 0.0, len(seeds)), None, remark=remark)
    seconds = [fmean(launch["seconds"] for launch in launches) for launches in seeds]
    rate = cores * fmean(by_benchmark({"rate": samples["rate"]}, "rate")[RATE])
    least = [launches[0]["steps"] * launches[0]["flops_per_step"] / rate for launches in seeds]
    return Target(what, speedup(least, seconds), None, remark=f"{remark} in {time_text(fmean(seconds))}")


def judge(samples: Samples, setting: Setting) -> list[Target]:
    return [_target(samples, setting, cores) for cores in _MODES]
