"""The programs and cores that a comparison runs with."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Setting:
    prl: Path
    benchmark_programs: Path  # the build's benchmarks/
    peer_python: Path
    quick: bool  # shorter rounds, to see that everything runs
    usable_cores: int  # as the programs count them: a container's quota may undercut the affinity
    seconds_to_wait: Callable[[], float] = lambda: math.inf  # for quiet moments, from now on
