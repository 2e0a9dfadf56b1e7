"""Measures benchmarks in passes. A pass launches every row once, and gives one value to each interval."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial

from prl.bench.limits.shares import Shares
from prl.bench.programs import Benchmark, launches, repeated, run_launch
from prl.bench.results import DISTURBED_BY, Document, Result, failures_of, is_measurement, mark_disturbed, short_name
from prl.bench.serial_turns import time_in_turns
from prl.bench.speedup import LAUNCH
from prl.launcher import BenchmarkError
from prl.machine_load import LoadWatch
from prl.measuring import clock, load_guard
from prl.measuring.busy_threads import threads_of_benchmark
from prl.measuring.series import Series, spread
from prl.redaction import redacted

TIMEOUT_SECONDS = 1800.0


@dataclass
class Launched:
    """The repetitions of some rows, and the errors of the programs that gave none."""

    context: Document = field(default_factory=dict)
    results: list[Result] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)

    def add(self, document: Document) -> None:
        document = redacted(document)
        self.context = document["context"] | self.context
        self.results += filter(is_measurement, document["benchmarks"])

    def run(self, rows: Sequence[Benchmark], options: Sequence[str]) -> None:
        """Adds one launch of a program with these rows.

        If other programs disturb it, each row gets a launch of its own, which is short enough for a quiet moment.
        """
        launch = partial(run_launch, rows, options, TIMEOUT_SECONDS)
        guarded = load_guard.GUARD.once if len(rows) > 1 else load_guard.GUARD.until_quiet
        try:
            timing = guarded(launch, max(threads_of_benchmark(row.name) for row in rows))
        except BenchmarkError as error:
            self.errors.append(str(error))
            return
        if timing.needs_repeat and len(rows) > 1:
            for row in rows:
                self.run([row], options)
            return
        mark_disturbed(timing.result["benchmarks"], timing.disturbed_by)
        self.add(timing.result)

    def time_part(self, take: Callable[[], Result], threads: int) -> None:
        """Adds a result that no benchmark program measures."""
        timing = load_guard.GUARD.until_quiet(take, threads)
        mark_disturbed([timing.result], timing.disturbed_by)
        self.results.append(timing.result)

    @property
    def failures(self) -> list[str]:
        return [*dict.fromkeys(self.errors), *failures_of(self.results)]

    @property
    def document(self) -> Document:
        return {"context": self.context, "benchmarks": self.results}


# It gets all that was launched so far, the number of passes, and the seconds that they took.
NeedsPass = Callable[[Launched, int, float], bool]


def launch_rows(rows: Sequence[Benchmark], repetitions: int, min_seconds: float, quiet: bool = False) -> Launched:
    """Launches each of a program's rows once. Whole rounds take turns with their serial row."""
    launched = Launched()
    timed = time_in_turns(rows, repetitions, min_seconds, TIMEOUT_SECONDS, quiet)
    for document in timed.values():
        launched.add(document)
    # These include the rows that failed in their turns, whose own launch tells why.
    for together in launches([row for row in rows if row not in timed]):
        launched.run(together, repeated(together, repetitions, min_seconds))
    places = {short_name(row.name): place for place, row in enumerate(rows)}
    launched.results.sort(key=lambda result: (places[short_name(result["name"])], result.get("repetition_index", 0)))
    return launched


def _joined(samples: Iterable[Launched]) -> Launched:
    """Sorts and numbers the repetitions as if one launch had run them all."""
    joined = Launched()
    by_name = defaultdict(list)
    for launched in samples:
        joined.context = launched.context | joined.context
        joined.errors += launched.errors
        for result in launched.results:
            by_name[result["name"]].append(result)
    for results in by_name.values():
        # Disturbed repetitions stand only for a row that has no quiet ones.
        repetitions = [result for result in results if DISTURBED_BY not in result] or results
        for index, result in enumerate(repetitions):
            joined.results.append(result | {"repetitions": len(repetitions), "repetition_index": index})
    return joined


def in_passes(
    launchers: Sequence[Callable[[], Launched]], shares: Shares, least: int = 1, needs_pass: NeedsPass | None = None
) -> Iterator[Launched]:
    """Calls every launcher in each of `least` passes, and then while `needs_pass` asks for it.

    Yields all that was launched after each pass, so that a caller who stores it loses only one pass to Ctrl-C.
    """
    started = clock.now()
    watch = LoadWatch()
    places = range(len(launchers))
    joined = Launched()

    def take(place: int, number: int) -> Launched:
        launched = launchers[place]()
        launched.results = [result | {LAUNCH: number} for result in launched.results]
        shares.add_to(launched.results)
        return launched

    def open_places(_: object) -> Sequence[int]:
        if series.passes < least or (needs_pass and needs_pass(joined, series.passes, clock.now() - started)):
            return places
        return []

    series = Series(take, dict.fromkeys(places, least), [open_places], math.inf)
    for _ in spread(series):
        joined = _joined(launched for by_pass in series.samples.values() for launched in by_pass)
        load = watch.load()
        joined.context |= {"other_load": load.others, "steal": load.steal}
        yield joined
