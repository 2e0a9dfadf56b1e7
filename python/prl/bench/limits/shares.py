"""Adds `share_of_limit` to Google Benchmark's results, where this machine's limits are known."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

from benchmarks.limits.bounds import share_of_limit
from benchmarks.limits.document import FILE, machine_of, read_limits
from benchmarks.limits.rates import Rates
from benchmarks.programs import BenchmarkError
from benchmarks.table import short_name


_MOST = 1.1  # what disturbances of the limit's own measurement explain


class Shares:
    """`why_not` is empty, or one line that says why there are none and what to do; `doubt`, why they may be wrong; `above`,
    which benchmarks are faster than their limit, which is then none."""

    def __init__(self, build: Path, file: Path = FILE):
        self.why_not = ""
        self.doubt = ""
        self.above: list[str] = []
        self._rates: Rates | None = None
        try:
            limits = read_limits(file, machine_of(build))
            self._rates = Rates(limits.samples)
            if limits.busy:
                self.doubt = "the machine did other things while `make limits` ran: run it again"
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
