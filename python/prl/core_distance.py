"""How the usable cores lie to each other while something is timed.

A host moves virtual cores about (core_distance.cpp measures how they lie). Without a cache in common a line takes up to five
times as long from one to the other; both on one core of the host, two workers compute at half their speed. Whatever two
workers do is a different measurement then. So it is looked at before and after every timed run, and speedups are also
given for each placement.

Of a pair, by the best that was seen of it so far:

  sharing a core   it computes at less than 0.7 of its best speed together
  apart            its round trip takes 3.5 times the shortest one, of those in which it shared no core; a tenth of them is
                   left out, since cores may be moved between the two measurements of a look
"""

from __future__ import annotations

import json
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

PROGRAM = "core_distance"
PLACEMENTS = ("near", "apart", "on one core", "changing")
_APART_FACTOR = 3.5
_SHARING_FACTOR = 0.7
_TIMEOUT_SECONDS = 10.0


@dataclass(frozen=True)
class Look:
    """By pair of neighbouring cores; empty where it can't be measured."""

    round_trip_seconds: tuple[float, ...] = ()
    speed_together: tuple[float, ...] = ()  # of a core while the other one computes, over its speed alone


def measure(program: Path) -> Look:
    if not program.is_file():
        return Look()
    try:
        answer = subprocess.run([str(program)], capture_output=True, text=True, timeout=_TIMEOUT_SECONDS, check=True)
        return Look(**{key: tuple(map(float, values)) for key, values in json.loads(answer.stdout).items()})
    except (OSError, subprocess.SubprocessError, ValueError, TypeError, AttributeError):
        return Look()


class CoreDistance:
    def __init__(self, look: Callable[[], Look]):
        self._look = look
        self._pairs: list[list[tuple[float, float]]] = []  # of each, every speed together with its round trip

    def look(self) -> Look:
        seen = self._look()
        if not seen.speed_together:
            return seen
        if len(self._pairs) != len(seen.speed_together):
            self._pairs = [[] for _ in seen.speed_together]
        for pair, speed, trip in zip(self._pairs, seen.speed_together, seen.round_trip_seconds, strict=True):
            pair.append((speed, trip))
        return seen

    def sharing(self, seen: Look) -> bool:
        """Whether two cores are one core of the host, though they can be two."""
        if len(self._pairs) != len(seen.speed_together):
            return False
        return any(speed < _least_speed(pair) for pair, speed in zip(self._pairs, seen.speed_together, strict=True))

    def apart(self, seen: Look) -> bool:
        if len(self._pairs) != len(seen.round_trip_seconds):
            return False
        return any(now > _APART_FACTOR * _shortest_trip(pair)
                   for pair, now in zip(self._pairs, seen.round_trip_seconds, strict=True))  # fmt: skip

    def document(self, before: Look, after: Look, repeats: int) -> dict[str, Any]:
        """What a run's record keeps of the looks before and after it."""
        return {
            "round_trip_seconds": {"before": before.round_trip_seconds, "after": after.round_trip_seconds},
            "speed_together": {"before": before.speed_together, "after": after.speed_together},
            "apart": self.apart(before) or self.apart(after),
            "sharing": self.sharing(before) or self.sharing(after),
            "repeats": repeats,
        }


def placements(documents: Sequence[dict[str, Any]]) -> list[str]:
    """One of PLACEMENTS for each run's document(), by the best that any of them saw."""
    looks = [
        list(zip(one["speed_together"][when], one["round_trip_seconds"][when], strict=True))
        for one in documents
        for when in ("before", "after")
    ]
    pairs = map(list, zip(*filter(None, looks), strict=False))
    limits = [(_least_speed(pair), _APART_FACTOR * _shortest_trip(pair)) for pair in pairs]
    # A look is as bad as its worst pair of cores.
    seen = [
        max((2 if speed < least else trip > most for (speed, trip), (least, most) in zip(look, limits, strict=False)), default=0)
        for look in looks
    ]
    if limits:
        # A look that failed on busy cores does not show that they were near.
        seen = [placement if look else -1 for placement, look in zip(seen, looks, strict=True)]
    return [PLACEMENTS[before if before == after else -1] for before, after in zip(seen[::2], seen[1::2], strict=True)]


def _least_speed(pair: list[tuple[float, float]]) -> float:
    """Below which two cores are one."""
    return _SHARING_FACTOR * max(speed for speed, _ in pair)


def _shortest_trip(pair: list[tuple[float, float]]) -> float:
    least_speed = _least_speed(pair)
    trips = sorted(trip for speed, trip in pair if speed >= least_speed)
    return trips[len(trips) // 10]
