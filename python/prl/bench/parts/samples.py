"""The figures of a document of parts. Each takes one value from each launch, the median of its repetitions."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Mapping
from typing import Any

from benchmarks.limits.bounds import measured_seconds
from benchmarks.speedup import LAUNCH, SERIAL_RATE, median_by_launch, wall_rate
from benchmarks.table import short_name, was_not_run
from prl.measuring.estimates import ERROR, typical
from prl.statistics import Estimate

Result = dict[str, Any]


def _estimate(values: Mapping[int, float]) -> Estimate | None:
    return typical(list(values.values()), error=ERROR) if values else None


class Samples:
    """A figure is None if one of its rows was not measured. Raises ValueError if none was."""

    def __init__(self, document: Mapping[str, Any]) -> None:
        self.context = document["context"]
        self.launches = len({result[LAUNCH] for result in document["benchmarks"]})
        self.failed: set[str] = set()
        self._results: defaultdict[str, list[Result]] = defaultdict(list)
        for result in document["benchmarks"]:
            if not result.get("error_occurred") and wall_rate(result) > 0:
                self._results[short_name(result["name"])].append(result)
            elif not was_not_run(result):
                self.failed.add(short_name(result["name"]))
        if not self._results:
            raise ValueError("no benchmark has a result")

    def _by_launch(self, name: str, quantity: Callable[[Result], float]) -> dict[int, float]:
        return median_by_launch(self._results[name], map(quantity, self._results[name]))

    def seconds(self, name: str) -> Estimate | None:
        return _estimate(self._by_launch(name, measured_seconds))

    def rate(self, name: str) -> Estimate | None:
        return _estimate(self._by_launch(name, wall_rate))

    def speedup(self, name: str, baseline: str) -> Estimate | None:
        """The row's rate over the baseline's, in the same pass."""
        own = self._by_launch(name, wall_rate)
        other = self._by_launch(baseline, wall_rate)
        return _estimate({launch: own[launch] / other[launch] for launch in own if launch in other})

    def speedup_in_turns(self, name: str) -> Estimate | None:
        """The row's rate over that of the serial repetitions with which it took turns."""
        if not all(result.get(SERIAL_RATE) for result in self._results[name]):
            return None
        return _estimate(self._by_launch(name, lambda result: wall_rate(result) / result[SERIAL_RATE]))
