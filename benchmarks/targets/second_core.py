"""Whole rounds of PPO on two cores over the serial run's, in the fastest mode that keeps the serial run's batches.

The first passes choose the mode, and the later ones give its speedup. The goal is lower where the host has moved the
cores apart (prl/core_distance.py), so each placement that had enough pairs gets a row.
"""

from __future__ import annotations

from benchmarks.targets.rows import Row, Samples, phase_seconds, prl_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.core_distance import placements
from prl.measuring.estimates import choose, speedup

TITLE = "a second core"
# Options, rounds that take about half a second, and the goal by placement.
_WORK = {
    "PPO tuned, Pendulum-v1": ("--env Pendulum-v1 --preset tuned --envs 16", 24, {"near": 1.8, "apart": 1.5}),
    "PPO cleanrl, HalfCheetah-v5": ("--env HalfCheetah-v5 --preset cleanrl --envs 8", 6, {"near": 1.8, "apart": 1.6}),
}
_MODES = {
    "a thread for each network": "--collect threads --workers 2 --learner-threads 2 --shards 1",
    "all-reduce": "--collect threads --workers 2 --agreement all-reduce",
}
_CHOOSING_PASSES = 2


def rows(setting: Setting) -> list[Row]:
    made = []
    for work, (options, rounds, _) in _WORK.items():
        options += f" --rounds {1 if setting.quick else rounds} --warmup-rounds 1 --evaluate-every 0 --final-episodes 0"
        for mode, chosen in {"serial": "", **_MODES}.items():
            made.append(prl_row(f"{work}: {mode}", setting, f"{options} {chosen}"))
    return made


def judge(samples: Samples, setting: Setting) -> list[Target]:
    targets = []
    for work, (_, _, lines) in _WORK.items():
        if setting.usable_cores < 2:
            targets.append(Target(work, None, lines["near"], remark=f"needs 2 cores, {setting.usable_cores} usable"))
            continue
        serial, *others = (
            [1 / phase_seconds(sample, "total") for sample in samples[f"{work}: {mode}"]]
            for mode in ("serial", *_MODES)
        )
        speeds = dict(zip(_MODES, others, strict=True))
        mode, first = choose(speeds, _CHOOSING_PASSES * (len(serial) > _CHOOSING_PASSES))
        placed = placements([sample["cores"] for sample in samples[f"{work}: {mode}"]])
        for placement, line in lines.items():
            kept = [k for k in range(first, len(serial)) if placed[k] == placement]
            gain = speedup([speeds[mode][k] for k in kept], [serial[k] for k in kept]) if kept else None
            targets.append(Target(f"{work}, cores {placement}", gain, line, remark=mode if kept else "no such pair"))
        targets += [Target(f"{work}: {name}, all pairs", speedup(own, serial), None) for name, own in speeds.items()]
    return targets
