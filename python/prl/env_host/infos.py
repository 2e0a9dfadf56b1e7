"""Reads the numbers that --log-info names from an `info`."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any

import numpy as np

from prl.env_host.warn import Kind, warn


class AgentInfos(list[Any]):
    """One info an agent. A key stands for the mean over those that have it."""


def _number(info: Any, key: str) -> float:
    if isinstance(info, AgentInfos):
        numbers = [number for own in info if math.isfinite(number := _number(own, key))]
        return sum(numbers) / len(numbers) if numbers else math.nan
    if not isinstance(info, Mapping):
        return math.nan
    if key not in info:
        outer, dot, inner = key.partition(".")
        return _number(info.get(outer), inner) if dot else math.nan
    value = np.asarray(info[key]) if np.isscalar(info[key]) or isinstance(info[key], np.ndarray) else np.empty(0)
    return float(value.item()) if value.size == 1 and value.dtype.kind in "biuf" else math.nan


def number_of(info: Any, key: str) -> float:
    """NaN, with a warning, where it has none. A dot leads into a nested dictionary."""
    if not math.isfinite(number := _number(info, key)):
        warn(
            Kind.MISSING_INFO, f"--log-info: an episode ended without a number {key!r} in its info; means leave it out"
        )
    return number
