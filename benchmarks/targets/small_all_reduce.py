"""All-reduce of a small network between two processes or MPI ranks, as a share of the speed of two threads.

Further rows compare one barrier with three at several sizes. `--all-reduce auto` should change from the first to the
second where their ratio falls below 1 (parallel/agree/all_reduce/replicated_gradients.cpp).
"""

from __future__ import annotations

from benchmarks.targets.rows import Row, Samples, phase_seconds, prl_row
from benchmarks.targets.setting import Setting
from benchmarks.targets.target import Target
from prl.measuring.estimates import speedup

TITLE = "all-reduce of small networks"
_WORK = "--env Pendulum-v1 --preset tuned --envs 16 --workers 2 --agreement all-reduce"
_UNEVALUATED = "--warmup-rounds 1 --evaluate-every 0 --final-episodes 0"
_ROUNDS = 24
# Each mode's options, and the share of the threads' speed that it should reach.
_MODES = {
    "processes, default": ("--collect processes", None),
    "processes, auto": ("--collect processes --all-reduce auto", 0.95),
    "MPI ranks, default": ("--collect mpi", None),
    "MPI ranks, shared-memory": ("--collect mpi --all-reduce shared-memory", None),
    "MPI ranks, auto": ("--collect mpi --all-reduce auto", 0.9),
}
# The width of both hidden layers, and rounds that take about a quarter of a second.
_WIDTHS = {16: 48, 32: 36, 64: 24, 96: 12, 128: 8, 256: 3}


def rows(setting: Setting) -> list[Row]:
    def row(name: str, rounds: int, options: str) -> Row:
        return prl_row(name, setting, f"{_WORK} {_UNEVALUATED} --rounds {1 if setting.quick else rounds} {options}")

    made = [row("threads", _ROUNDS, "--collect threads")]
    made += [row(mode, _ROUNDS, options) for mode, (options, _) in _MODES.items()]
    for width, rounds in _WIDTHS.items():
        processes = f"--collect processes --hidden {width},{width}"
        made.append(row(f"{width}: three barriers", rounds, processes))
        made.append(row(f"{width}: one barrier", rounds, f"{processes} --all-reduce one-barrier"))
    return made


def judge(samples: Samples, setting: Setting) -> list[Target]:
    if setting.usable_cores < 2:
        reason = f"needs 2 cores, {setting.usable_cores} usable"
        return [Target(mode, None, goal, remark=reason) for mode, (_, goal) in _MODES.items()]
    speeds = {name: [1 / phase_seconds(sample, "total") for sample in samples[name]] for name in _names(setting)}
    targets = [
        Target(f"{mode}: over threads", speedup(speeds[mode], speeds["threads"]), goal)
        for mode, (_, goal) in _MODES.items()
    ]
    for width in _WIDTHS:
        gain = speedup(speeds[f"{width}: one barrier"], speeds[f"{width}: three barriers"])
        targets.append(Target(f"processes, {width}x{width} networks: one barrier over three", gain, None))
    return targets


def _names(setting: Setting) -> list[str]:
    return [row.name for row in rows(setting)]
