"""The name of a user's study, which begins the names of its configurations and of its files."""

from __future__ import annotations

import re
from pathlib import Path

# Releases up to 0.6.0 put my_ before these names of the suite's studies. Users' folders and scripts rely on the result,
# so both lists are final: a further study of the suite may share its name with a user's.
_ALWAYS_PREFIXED = """atari communication future_work gossip gpu hosts learning_at_scale parameter_servers ppo
    ppo_search real_workloads reinforce rules schedules simulated_scaling tabular task_parallelism three_ways
    whole_training workers zoo"""
_ONCE_UNPREFIXED = "algorithm_seeds algorithms long_training planted_causes ppo_seeds stale_data stopwatch"


def plain_name(path: Path) -> str:
    """The file's stem without dots, which separate the parts of a configuration's name."""
    return re.sub(r"[^\w-]+", "_", path.stem).lstrip("-")[:60] or "study"


def released_names(path: Path) -> list[str]:
    """The names that releases have given the study in this file. A new folder gets the first."""
    name = plain_name(path)
    if name in _ONCE_UNPREFIXED.split():
        return [f"my_{name}", name]
    return [f"my_{name}" if name in _ALWAYS_PREFIXED.split() else name]


def respelt(selection: str, name: str) -> str:
    """A STUDY or STUDY.GROUP of --only, with `name` in place of that name with or without my_."""
    study, dot, group = selection.partition(".")
    return name + dot + group if name in (f"my_{study}", study.removeprefix("my_")) else selection
