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
from benchmarks.limits.document import FILE, Limits, Sample, machine_of, machine_text, read_limits, samples_of
from benchmarks.programs import Benchmark, BenchmarkError, find_benchmarks, launches, run_launch
from prl.machine_load import LoadWatch
from benchmarks.regress.revisions import ROOT
from benchmarks.repetitions import repeated
from benchmarks.run_all import select
from benchmarks.table import rate_text, short_name, time_text
from prl.text_table import text_table

_TIMEOUT_SECONDS = 600.0
_REPETITIONS = 20
_MIN_SECONDS = 0.01
_PROVENANCE = ("commit", "source_digest", "compiler", "flags", "libtorch", "onetbb", "mpi")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="benchmarks.limits", description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--filter", default=".", metavar="REGEX", help="measure only names that contain a match of this regex")
    parser.add_argument("--build", type=Path, default=ROOT / "build", metavar="DIR", help="default: build")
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
        for launch in launches(group):
            try:
                document = run_launch(launch, repeated(launch, _REPETITIONS, _MIN_SECONDS), _TIMEOUT_SECONDS)
            except BenchmarkError as error:
                failures.append(str(error))
                continue
            measured = samples_of(document["benchmarks"])
            samples |= measured
            build = {key: str(document["context"].get(key, "")) for key in _PROVENANCE}
            provenance |= dict.fromkeys(measured, build)
            failures += [
                f"{short_name(result['name'])}: {result.get('error_message')}"
                for result in document["benchmarks"]
                if result.get("error_occurred")
            ]
    return samples, provenance, failures


def _by_number(name: str) -> list[tuple[str, int]]:
    """Sorts `bytes:8192` before `bytes:65536`: repetitions in turns come in random order."""
    return [(words, int(number or 0)) for words, number in re.findall(r"([^\d]+)(\d*)", name)]


def table(samples: Mapping[str, Sample]) -> str:
    """The best repetition, which is what counts as the limit, and how far below the worst one is."""
    rows = [("limit", "time", "rate", "worst")]
    for name, sample in sorted(samples.items(), key=lambda item: _by_number(item[0])):
        best = min(sample.seconds)
        rate = rate_text(max(sample.rates), sample.unit) if sample.rates else ""
        spread = 1 - best / max(sample.seconds)
        rows.append((name.removeprefix("limit/"), time_text(best), rate, f"-{100 * spread:.0f} %"))
    return text_table(rows, range(1, 4))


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
        print(f"\n{table(samples)}\n\nlimits: {load.text()}\nlimits: written to {arguments.output}")
    for failure in failures:
        print(f"limits: failed: {failure}", file=sys.stderr)
    return 1 if failures else 0


if __name__ == "__main__":
    end_with("limits", main, (BenchmarkError,), "nothing is written")
