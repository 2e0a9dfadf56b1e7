"""What the check can say about a row: a benchmark, a learning task, a loop's instructions or a run's memory."""

from __future__ import annotations

from dataclasses import dataclass, field

SLOWER = "slower"
FASTER = "faster"
UNDECIDED = "undecided"
NEW = "new"
GONE = "gone"
FAILED = "failed"
ACCEPTED = "accepted"
NOT_RUN = "not run"
NOT_SLOWER = "not slower"
SAME_CODE = "with the same code"
SAME_DIGEST = "with the same digest"


@dataclass(frozen=True)
class Finding:
    name: str
    verdict: str
    detail: str = ""
    ratio: float | None = field(default=None, compare=False)  # head's cost over the base's
