"""Notes which comparisons a piece of code reads. The freeze of criteria holds only those that a judge reads."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

_read: ContextVar[set[str] | None] = ContextVar("comparisons_read", default=None)


@contextmanager
def comparisons_read() -> Iterator[set[str]]:
    """Yields a set that gains the id of every comparison that is read inside."""
    ids: set[str] = set()
    token = _read.set(ids)
    try:
        yield ids
    finally:
        _read.reset(token)


def note_read(comparison: str) -> None:
    ids = _read.get()
    if ids is not None:
        ids.add(comparison)
