"""Measures what this machine can do and writes results/limits/limits.json. `make limits` calls it.

    python -m benchmarks.limits [--filter REGEX] [--build DIR] [--output FILE]

With a filter, what it leaves out stays as it was measured before. Exit status: 0, 1 if a measurement failed, 2 on bad
input, 130 after Ctrl-C.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from benchmarks.ending import end_with
from prl.bench.filters import select
from prl.bench.limits.document import FILE, Limits, Sample, machine_of, machine_text, read_limits, samples_of
from prl.bench.passes import Launched
from prl.bench.programs import Benchmark, find_benchmarks, launches, repeated
from prl.bench.table import rate
from prl.launcher import BenchmarkError
from prl.machine_load import LoadWatch
from prl.report.numbers import duration, fixed
from prl.report.pages import screen_text
from prl.report.tables import Row, Table
from prl.suite import SUITE

_REPETITIONS = 20
_MIN_SECONDS = 0.01
_PROVENANCE = ("commit", "source_digest", "compiler", "flags", "libtorch", "onetbb", "mpi")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="benchmarks.limits", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--filter", default=".", metavar="REGEX", help="measure only names that contain a match of this regex")
    parser.add_argument("--build", type=Path, default=SUITE / "build", metavar="DIR", help="default: build")
    parser.add_argument("--output", type=Path, default=FILE, metavar="FILE", help="default: results/limits/limits.json")
    return parser.parse_args()


def measure(chosen: list[Benchmark]) -> tuple[dict[str, Sample], dict[str, dict[str, str]], list[str]]:
    """Samples and their programs' provenance, both by name, and what failed."""
    samples: dict[str, Sample] = {}
    provenance: dict[str, dict[str, str]] = {}
    failures = []
    for program in dict.fromkeys(b.program for b in chosen):
        group = [b for b in chosen if b.program == program]
        print(f"limits: {program.name}: {len(group)} measurements", flush=True)
        launched = Launched()
        for rows in launches(group):
            launched.run(rows, repeated(rows, _REPETITIONS, _MIN_SECONDS))
        measured = samples_of(launched.results)
        samples |= measured
        provenance |= dict.fromkeys(measured, {key: str(launched.context.get(key, "")) for key in _PROVENANCE})
        failures += launched.failures
    return samples, provenance, failures


def _by_number(name: str) -> list[tuple[str, int]]:
    """Sorts `bytes:8192` before `bytes:65536`: repetitions in turns come in random order."""
    return [(words, int(number or 0)) for words, number in re.findall(r"([^\d]+)(\d*)", name)]


def table(samples: Mapping[str, Sample]) -> Table:
    """The best repetition, which counts as the limit, and how far the worst one is below it."""
    rows = []
    for name in sorted(samples, key=_by_number):
        sample = samples[name]
        best = min(sample.seconds)
        best_rate = rate(max(sample.rates), sample.unit) if sample.rates else None
        shortfall = fixed(1 - best / max(sample.seconds), 0, 100, "%")
        rows.append(Row([name.removeprefix("limit/"), duration(best), best_rate, shortfall]))
    return Table("limits", ("limit", "shortest time", "best rate", "slowest repetition, below the best"), rows)


def earlier_limits(path: Path, machine: Mapping[str, Any]) -> Limits | None:
    try:
        return read_limits(path, machine)
    except BenchmarkError:
        return None


def main() -> int:
    arguments = parse_arguments()
    everything = find_benchmarks(arguments.build / "benchmarks" / "limits")
    chosen = select(everything, arguments.filter)
    machine = machine_of(arguments.build)
    print(f"limits: {machine_text(machine)}", flush=True)
    watch = LoadWatch()
    samples, provenance, failures = measure(chosen)
    load = watch.load()
    if samples:
        earlier = earlier_limits(arguments.output, machine) if len(chosen) < len(everything) else None
        kept = earlier or Limits(machine, {}, False, {})
        busy = load.busy or kept.busy
        limits = Limits(machine, {**kept.provenance, **provenance}, busy, {**kept.samples, **samples}, load.steal)
        limits.write(arguments.output)
        print("\n" + screen_text("bench/limits", {"table": table(samples), "load": load, "path": arguments.output}))
    for failure in failures:
        print(f"limits: failed: {failure}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    end_with("limits", main, (BenchmarkError,), "nothing is written")
