"""What `prl diagnose` tells the hooks, through a variable that all the script's processes inherit."""

from __future__ import annotations

import functools
import json
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

VARIABLE = "PRL_WATCH"


@dataclass(frozen=True)
class Setting:
    folder: str  # the folder for what the hooks write
    cores: float
    trace: bool = False
    # The members below are set in a race.
    counted: Sequence[str] = ()  # the lines whose steps are training
    whole_iterations: bool = False
    warm_up: bool = False
    vector_at: str = ""  # the line whose vector environment is made another way
    subprocesses: bool = False
    factor: int = 1  # multiplies the number of its environments
    threads: int = 0  # torch's threads; 0 keeps the script's own
    device: str = ""
    edited: Mapping[str, str] = field(default_factory=dict)  # maps a user's file to its edited copy
    transitions: str = ""  # if set, the vector environment's transitions are recorded to this file in place of training
    transitions_seconds: float = 0.0
    # The process that starts py-spy, or 0 if stacks are not sampled.
    watcher: int = 0


@functools.cache
def setting() -> Setting:
    return Setting(**json.loads(os.environ[VARIABLE]))
