"""What `make bench` derives from a program's repetitions: spread, speedup and efficiency, all by wall time."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from benchmarks.programs import Benchmark
from benchmarks.repetitions import fastest, is_measurement
from benchmarks.table import short_name

_WORKERS = re.compile(r"/(?:workers|threads|cores):(\d+)")
# A parallel row, and the serial row that does the same work. The first pattern that matches counts.
_SERIAL_ROWS = (
    (r"([^/]+/round)/[a-z]+_(agents|model|pool)\w*/.*", r"\1/serial_\2/workers:1"),
    (r"([^/]+/round)/\w+/workers:\d+(?:/ranks:\d+)?(.*)", r"\1/serial/workers:1\2"),
    (r"tabular/(?:partition|unsynchronised)/.*", "tabular/serial/model"),
    (r"tabular/(?:replay|pool)/.*", "tabular/serial/pool"),
    (r"(tabular/\w*agents|collection/rollouts)/.*", r"\1/serial/workers:1"),
    (r"step/shared/(\w+)/.*", r"step/own/\1"),
    (r"(.*/(?:workers|threads|cores)):\d+(.*)", r"\1:1\2"),
)


def serial_name(name: str) -> str:
    """The short name of a row's serial counterpart. A serial row, or one without a counterpart, gets its own."""
    name = short_name(name)
    for pattern, serial in _SERIAL_ROWS:
        if match := re.fullmatch(pattern, name):
            return match.expand(serial)
    return name


def with_serial_rows(chosen: Sequence[Benchmark], everything: Sequence[Benchmark]) -> list[Benchmark]:
    wanted = {short_name(row.name) for row in chosen} | {serial_name(row.name) for row in chosen}
    return [row for row in everything if short_name(row.name) in wanted]


def _rate_units(result: dict[str, Any]) -> list[str]:
    return [key for key in result if key.endswith("/s")]


def _use_wall_time(result: dict[str, Any]) -> None:
    """Converts a row's rates to wall time. Google Benchmark divides by CPU time unless the name says otherwise."""
    if re.search(r"/(real|manual)_time", result["name"]):
        return
    for unit in _rate_units(result):
        result[unit] *= result["cpu_time"] / result["real_time"]


def _add_speedup(result: dict[str, Any], serial: dict[str, Any]) -> None:
    # Rates are compared, because an iteration of the serial tabular rows is shorter than one of the parallel rows.
    units = [unit for unit in _rate_units(result) if serial.get(unit)]
    if not units:
        return
    serial["speedup"] = 1.0
    result["speedup"] = result[units[0]] / serial[units[0]]
    workers = _WORKERS.search(result["name"])
    if workers and "/gpu" not in result["name"]:
        result["efficiency"] = result["speedup"] / int(workers[1])


def summarise(results: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """A copy of each row's fastest repetition, with `spread`, `speedup` and `efficiency` where they are known."""
    times = defaultdict(list)
    for result in filter(is_measurement, results):
        times[short_name(result["name"])].append(result.get("real_time", 0.0))
    rows = [dict(result) for result in fastest(results)]
    measured = {short_name(row["name"]): row for row in rows if not row.get("error_occurred") and row["real_time"] > 0}
    for name, row in measured.items():
        _use_wall_time(row)
        if len(times[name]) > 1:
            row["spread"] = max(times[name]) / min(times[name]) - 1
    for name, row in measured.items():
        serial = measured.get(serial_name(name), row)
        if serial is not row:
            _add_speedup(row, serial)
    return rows
