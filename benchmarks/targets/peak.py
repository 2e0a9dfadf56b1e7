"""The updates of PPO and SAC and the gradient of the CNN, as shares of one core's peak rate of multiply-adds.

A share counts every multiply-add of the matrix products. With AVX2, prl skips those of a ReLU's zeros, so the shares
of SAC and the CNN can exceed 1. PPO's networks have tanh.
"""

from __future__ import annotations

from benchmarks.targets import speed
from benchmarks.targets.rows import Row, Samples
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target

TITLE = "learning as a share of a core's peak"
PROGRAMS = {
    "limits/multiply_add": ["limit/multiply_add/threads:1"],
    "ppo_update": ["ppo/update/sb3/flat/threads:1"],
    "round_update": ["sac/update/zoo"],
    "images": ["image/gradient/batch:256"],
}


def rows(setting: Setting) -> list[Row]:
    return speed.rows_of_programs(setting, PROGRAMS)


def judge(samples: Samples, setting: Setting) -> list[Target]:
    return [share for share in speed.judge(samples, setting) if [share.what] in PROGRAMS.values()]
