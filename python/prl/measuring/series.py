"""The one loop that takes samples: subjects in turns, A B C, C B A, ..., so that a drift of the machine hits all alike.

Pass k of one subject is a pair with pass k of any other. After the passes that each gets anyway, only the subjects of
open questions go on, until those are answered or the budget is spent.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from prl.measuring import clock
from prl.measuring.decisions import may_stop
from prl.measuring.estimates import fastest_over_fastest

_MOST_PASSES = 200
# A Question gets each subject's samples and names those that need another. Once it names none, it is dropped.
type Question[Key, Sample] = Callable[[Mapping[Key, Sequence[Sample]]], Sequence[Key]]


def order_of_pass[Row](rows: Sequence[Row], index: int) -> list[Row]:
    return list(rows) if index % 2 == 0 else list(reversed(rows))


def another_pass_fits(passes: int, seconds: float, limit_seconds: float) -> bool:
    """Whether one more pass would end within the limit, if it lasted as long as the average of those so far."""
    return seconds * (passes + 1) <= limit_seconds * passes


@dataclass
class Series[Key: Hashable, Sample]:
    """Samples of subjects in passes. `take` gives one sample, or None for a failure, which drops the subject."""

    take: Callable[[Key, int], Sample | None]
    least: Mapping[Key, int] = field(default_factory=dict)  # the passes that each subject gets anyway
    questions: Sequence[Question[Key, Sample]] = ()
    budget_seconds: float = 0.0  # for all further samples
    # If given, these seconds count against the budget in place of the clock's, so a resumed series decides as before.
    planned_seconds: Mapping[Key, float] = field(default_factory=dict)
    by_pass: dict[Key, dict[int, Sample]] = field(default_factory=dict)
    failed: set[Key] = field(default_factory=set)
    passes: int = 0
    further_seconds: float = 0.0

    @property
    def samples(self) -> dict[Key, list[Sample]]:
        return {key: list(self.by_pass.get(key, {}).values()) for key in (*self.least, *self.by_pass)}

    def paired(self, one: Key, other: Key, first: int = 0) -> list[Sample]:
        """The samples of `one` in the passes that both were in, from pass `first` on."""
        both = self.by_pass.get(other, {})
        return [sample for index, sample in self.by_pass.get(one, {}).items() if index >= first and index in both]

    def due(self) -> list[Key]:
        """The subjects of the next pass."""
        wanted = {key for key, passes in self.least.items() if passes > self.passes}
        if self.further_seconds < self.budget_seconds and self.passes < _MOST_PASSES:
            working = {key: samples for key, samples in self.samples.items() if key not in self.failed}
            asked = [(question, question(working)) for question in self.questions]
            self.questions = [question for question, keys in asked if keys]
            wanted.update(*(keys for _, keys in asked))
        return [key for key in self.least if key in wanted - self.failed]

    def run_pass(self, keys: Iterable[Key]) -> None:
        index, self.passes = self.passes, self.passes + 1
        for key in order_of_pass([key for key in keys if key not in self.failed], index):
            begin = clock.now()
            if (sample := self.take(key, index)) is None:
                self.failed.add(key)
            else:
                self.by_pass.setdefault(key, {})[index] = sample
            if index >= self.least.get(key, 0):
                self.further_seconds += self.planned_seconds.get(key, clock.now() - begin)

    def share_done(self, passes_ahead: float = 0.0) -> float:
        """The share of the planned seconds that is done after `passes_ahead` more passes."""
        seconds = [(self.planned_seconds.get(key, 1.0), passes) for key, passes in self.least.items()]
        done = sum(each * min(passes, self.passes + passes_ahead) for each, passes in seconds) + self.further_seconds
        return done / (sum(each * passes for each, passes in seconds) + self.budget_seconds or 1.0)


def spread(*series: Series[Any, Any]) -> Iterator[Series[Any, Any]]:
    """Runs a pass of whichever series is furthest behind, and yields that series, until all are done.

    So the passes of each are spread over the time of all, and meet the machine in all its states.
    """
    # Series with as many passes take turns, and those with a single pass do not all run in the middle.
    running = {(index + 1) / (len(series) + 1): one for index, one in enumerate(series)}
    while running:
        offset = min(running, key=lambda offset: running[offset].share_done(offset))
        if keys := running[offset].due():
            running[offset].run_pass(keys)
            yield running[offset]
        else:
            del running[offset]


def in_turns[Key: Hashable, Sample](
    keys: Iterable[Key], passes: int, take: Callable[[Key, int], Sample]
) -> dict[Key, list[Sample]]:
    """Takes a fixed number of passes and returns each subject's samples."""
    series = Series(take, dict.fromkeys(keys, passes))
    list(spread(series))
    return series.samples


@dataclass(frozen=True)
class Speedup[Key: Hashable, Sample]:
    """The question how much faster the fastest of `ours` is than the fastest of `theirs`, or than a `threshold`."""

    ours: Sequence[Key]
    theirs: Sequence[Key]
    speed: Callable[[Sample], float]
    choosing_passes: int
    threshold: float | None = None

    def __call__(self, samples: Mapping[Key, Sequence[Sample]]) -> Sequence[Key]:
        ours, theirs = (
            {key: list(map(self.speed, samples[key])) for key in side if key in samples}
            for side in (self.ours, self.theirs)
        )
        if not ours or not theirs:
            return []
        if min(map(len, (*ours.values(), *theirs.values()))) < self.choosing_passes:
            return [*ours, *theirs]
        one, other, ratio = fastest_over_fastest(ours, theirs, self.choosing_passes)
        return [] if may_stop(ratio, self.threshold) else [one, other]
