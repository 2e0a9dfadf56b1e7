"""Adds `share_of_limit` to Google Benchmark's results, where this machine's limits are known."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

from prl.bench.limits.bounds import share_of_limit
from prl.bench.limits.document import FILE, machine_of, read_limits
from prl.bench.limits.rates import Rates
from prl.bench.results import short_name
from prl.launcher import BenchmarkError

_MOST = 1.1  # what disturbances of the limit's own measurement explain


class Shares:
    def __init__(self, build: Path, file: Path = FILE):
        self.why_not = ""  # the error that left some or all rows without a share
        self.were_disturbed = False  # whether the machine was busy while its limits were measured
        self.above: list[str] = []  # the rows that are faster than their limit
        self._rates: Rates | None = None
        try:
            limits = read_limits(file, machine_of(build))
            self._rates = Rates(limits.samples)
            self.were_disturbed = limits.busy
        except BenchmarkError as error:
            self.why_not = str(error)

    def add_to(self, results: Iterable[dict[str, Any]]) -> None:
        if self._rates is None:
            return
        for result in results:
            try:
                share = share_of_limit(result, self._rates)
            except BenchmarkError as error:
                self.why_not = str(error)
                continue
            if share is not None:
                result["share_of_limit"] = share
                name = short_name(str(result["name"]))
                if share > _MOST and name not in self.above:
                    self.above.append(name)
