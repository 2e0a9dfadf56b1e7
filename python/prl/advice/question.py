"""The user's question, and the JSON form of a mode and of an estimate in the findings."""

from __future__ import annotations

import math
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from prl.advice.candidates import Candidate
from prl.advice.problem import Problem
from prl.options import typed
from prl.records import Record
from prl.statistics import Estimate


@dataclass(frozen=True)
class Question:
    problem: Problem
    seconds: float
    target: float | None = None
    workers: Sequence[int] = ()


def finite(value: float) -> float | None:
    return value if math.isfinite(value) else None


def estimate(ratio: Estimate) -> Record:
    bounds = {"low": finite(ratio.low), "high": finite(ratio.high), "caveat": ratio.caveat.strip(" ()")}
    return {"value": ratio.value, **bounds, "launches": ratio.n}


def _differs_from_serial(question: Question, one: Candidate) -> str | None:
    """Why the mode's weights are not those of the serial run with the user's options, or None if they are."""
    if one.changes_learning:
        return "learning"
    return "rounding" if one.shards > 1 and "--shards" not in question.problem.names() else None


def named(question: Question, one: Candidate) -> Record:
    """A mode's entry in the findings. Its `keywords` are the options in the form that prl.train takes."""
    words = one.mode.options.split()
    return {
        "mode": one.mode.label,
        "workers": one.workers,
        "options": one.mode.options,
        "keywords": {name[2:].replace("-", "_"): value for name, value in typed(words).items()},
        "differs_from_serial": _differs_from_serial(question, one),
        "command": f"prl train {shlex.join([*question.problem.words, *words])}",
    }
