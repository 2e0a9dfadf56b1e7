"""The control: one program timed against itself, which shows how large a difference this machine can resolve."""

from __future__ import annotations

import math
from collections.abc import Sequence

from prl.measuring.decisions import Side, side_of
from prl.measuring.estimates import speedup
from prl.statistics import Estimate

OPTIONS = "--collect serial --algorithm ppo --env Pendulum-v1 --preset tuned --rounds 3 --warmup-rounds 1"
NAMES = ("control", "control again")


def control_text(speeds: Sequence[float], again: Sequence[float]) -> str:
    return describe_control(speedup(again, speeds) if len(speeds) and len(again) else None)


def describe_control(ratio: Estimate | None) -> str:
    if ratio is None or ratio.n < 2:
        return "There are too few pairs of the control to say how large a difference this machine can show."
    figure = f"{ratio.value:.2f} [{ratio.low:.2f}, {ratio.high:.2f}]{ratio.caveat}"
    reach = math.ceil(100 * (max(ratio.high, 1 / ratio.low) - 1))
    failed = side_of(ratio, 1.0, 1.0) in (Side.ABOVE, Side.BELOW)
    return (
        f"As a control, a serial program timed against itself gave {figure} in {ratio.n} pairs; with as many pairs, "
        f"this machine can show differences above {reach} % between serial runs."
    ) + " Its interval misses 1, as 1 in 20 may: distrust verdicts that are close." * failed
