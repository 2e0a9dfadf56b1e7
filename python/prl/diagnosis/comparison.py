"""Whether a changed script's vector environment gives the same transitions as the original's."""

from __future__ import annotations

from collections.abc import Callable

from prl.launcher import BenchmarkError
from prl.records import Record

Transitions = list[Record]  # prl/watching/transitions.py


def _first_difference(first: Transitions, second: Transitions) -> int | None:
    return next((step for step, (a, b) in enumerate(zip(first, second, strict=False)) if a != b), None)


def compare(original: Callable[[], Transitions], changed: Callable[[], Transitions]) -> Record:
    """Compares transitions. `result` is equal, different or unknown, and `steps` counts the equal ones."""
    try:
        before, after = original(), changed()
        step = _first_difference(before, after)
        if step is None:
            shared = before[: len(after)]
            return {"result": "equal", "steps": len(shared), "episodes": sum(part["episodes"] for part in shared)}
        if _first_difference(before, original()) is not None:
            return {"result": "unknown", "why": "the original does not repeat with equal seeds and actions"}
    except BenchmarkError as error:
        return {"result": "unknown", "why": str(error)}
    return {"result": "different", "steps": step}
