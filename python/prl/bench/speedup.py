"""What `make bench` derives from a program's repetitions: spread, speedup and efficiency, all by wall time."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from statistics import median

from prl.bench.programs import Benchmark
from prl.bench.results import DISTURBED_BY, Result, busy_programs, fastest, is_measurement, rate_units, short_name
from prl.measuring.estimates import ERROR, FEWEST, speedup
from prl.measuring.load_guard import status_without_quiet
from prl.report.estimates.measured import as_disturbed, mark_of

# A repetition that took turns with its serial row has the rate of the serial repetition under this key.
SERIAL_RATE = "serial_rate"
# Where a row was launched several times, a repetition has the number of its launch under this key.
LAUNCH = "launch"

_WORKERS = re.compile(r"/(?:workers|threads|cores):(\d+)")
# A parallel row, and the serial row that does the same work. The first pattern that matches counts.
_SERIAL_ROWS = (
    (r"ppo/round/gpu\w*/workers:1", "ppo/round/serial/workers:1/preset:fast"),
    (r"([^/]+/round)/gpu_(agents|model|pool)_shared/workers:1", r"\1/serial_\2/workers:1/states:4096"),
    (r"(ppo/update/\w+)/divided/.*", r"\1/flat/threads:1"),
    (r"([^/]+/round)/auto(_rollouts)?(.*)", r"\1/serial\2/workers:1\3"),
    (
        r"([^/]+/round)/[a-z]+_(agents|model|pool|rollouts)\w*/workers:\d+(?:/ranks:\d+)?(.*)",
        r"\1/serial_\2/workers:1\3",
    ),
    (r"([^/]+/round)/\w+/workers:\d+(?:/ranks:\d+)?(.*)", r"\1/serial/workers:1\2"),
    (r"(a2c/step_cost)/\w+/workers:\d+(.*)", r"\1/serial/workers:1\2"),
    (r"(team/.*)/\w+", r"\1/serial"),
    (r"plain_ppo/.*?(/busy:\w+)?", r"plain_ppo/serial/workers:1/plain\1"),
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


def _use_wall_time(result: Result) -> None:
    """Converts a row's rates to wall time. Google Benchmark divides by CPU time unless the name says otherwise."""
    if re.search(r"/(real|manual)_time", result["name"]):
        return
    for unit in rate_units(result):
        result[unit] *= result.get("cpu_time", result["real_time"]) / result["real_time"]


def rate_of(result: Result) -> float:
    """The first rate of a repetition, or 0 if it has none."""
    return next((float(result[unit]) for unit in rate_units(result)), 0.0)


def wall_rate(result: Result) -> float:
    """The first rate of a repetition, by wall time."""
    converted = dict(result)
    _use_wall_time(converted)
    return rate_of(converted)


def median_by_launch(repetitions: Sequence[Result], values: Iterable[float]) -> dict[int, float]:
    """One value for each launch, since its repetitions share the launch's luck."""
    by_launch = defaultdict(list)
    for repetition, value in zip(repetitions, values, strict=False):
        by_launch[repetition.get(LAUNCH, 0)].append(value)
    return {launch: median(own) for launch, own in by_launch.items()}


def _add_speedup(result: Result, own: Sequence[Result], serial: Sequence[Result]) -> None:
    """`own` and `serial` are the repetitions of the row and of its serial row."""
    # Rates are compared, because an iteration of the serial tabular rows is shorter than one of the parallel rows.
    units = [unit for unit in rate_units(result) if serial[0].get(unit)]
    if not units:
        return
    rates = [repetition[units[0]] for repetition in own]
    serial_rates = [repetition[units[0]] for repetition in serial]
    if own[0].get(SERIAL_RATE):
        serial_rates = [repetition[SERIAL_RATE] for repetition in own]
    ratios = (rate / serial_rate for rate, serial_rate in zip(rates, serial_rates, strict=False))
    of_launches = list(median_by_launch(own, ratios).values())
    result["launches"] = len(of_launches)
    if len(of_launches) > 1:
        # The interval leaves room for the looks at which narrowing.py may have stopped.
        result["estimate"] = speedup(of_launches, [1.0] * len(of_launches))
    elif min(len(rates), len(serial_rates)) >= FEWEST:
        result["estimate"] = speedup(rates, serial_rates, error=ERROR)
    else:
        result["estimate"] = speedup([max(rates)], [max(serial_rates)])
    if programs := busy_programs(own if own[0].get(SERIAL_RATE) else [*own, *serial]):
        result["estimate"] = as_disturbed(result["estimate"], programs)
    result["speedup"] = result["estimate"].value
    workers = _WORKERS.search(result["name"])
    if workers and "/gpu" not in result["name"]:
        result["efficiency"] = result["speedup"] / int(workers[1])


def summarise(results: Sequence[Result]) -> list[Result]:
    """A copy of each row's fastest repetition, with `spread`, `speedup` and `efficiency` where they are known.

    The speedup is that of all pairs of repetitions, and `estimate` has its interval.
    """
    copies = [dict(result) for result in results if is_measurement(result)]
    repetitions = defaultdict(list)
    for result in copies:
        if not result.get("error_occurred") and result["real_time"] > 0:
            _use_wall_time(result)
            repetitions[short_name(result["name"])].append(result)
    rows = fastest(copies)
    measured = {short_name(row["name"]): row for row in rows if not row.get("error_occurred") and row["real_time"] > 0}
    for name, row in measured.items():
        times = [result["real_time"] for result in repetitions[name]]
        if len(times) > 1:
            row["spread"] = max(times) / min(times) - 1
        serial = measured.get(serial_name(name), row)
        if serial is not row:
            _add_speedup(row, repetitions[name], repetitions[serial_name(name)])
            if "speedup" in row:
                serial["speedup"] = 1.0
    return rows


def status_of_load(results: Sequence[Result]) -> int:
    """Fails a command without a quiet speedup. Where nothing is compared, one quiet row is enough."""
    programs = busy_programs(results)
    if not programs:
        return 0
    rows = [row for row in summarise(results) if not row.get("error_occurred")]
    speedups = [row["estimate"] for row in rows if "estimate" in row]
    are_disturbed = all(map(mark_of, speedups)) if speedups else all(DISTURBED_BY in row for row in rows)
    return status_without_quiet(programs) if are_disturbed else 0
