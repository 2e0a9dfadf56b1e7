"""Timed trials of another trainer's set-ups, for `prl advise --for` and `prl diagnose --race`."""

from __future__ import annotations

import statistics
from collections.abc import Callable, Sequence

from prl.advice.problem import OutOfTime
from prl.measuring.series import Series
from prl.modes import FEWEST_LAUNCHES, times_as_fast
from prl.records import Record
from prl.statistics import Estimate
from prl.trainers.snippets import Setup


class Trials:
    def __init__(self) -> None:
        self.trials: dict[Setup, dict[int, Record]] = {}
        self.failures: dict[Setup, str] = {}
        self.passes = 0
        self.first_fresh_pass = 0  # of those that followed the choice

    def take_pass(self, setups: Sequence[Setup], trial: Callable[[Setup], Record]) -> bool:
        """A trial gives `steps_per_second` or a `failure`, or raises OutOfTime. False if the budget ended the pass."""

        def take(one: Setup, _: int) -> Record | None:
            result = trial(one)
            if "failure" in result:
                self.failures[one] = result["failure"]
                return None
            return result

        series = Series(take, by_pass=self.trials, failed=set(self.failures), passes=self.passes)
        self.passes += 1
        try:
            series.run_pass(setups)
        except OutOfTime:
            return False
        return True

    def speeds(self, one: Setup, other: Setup, first: int = 0) -> list[float]:
        """In the passes that both were in, from pass `first` on."""
        both = [trial for index, trial in self.trials[one].items() if index >= first and index in self.trials[other]]
        return [trial["steps_per_second"] for trial in both]

    def speedup(self, one: Setup, usual: Setup) -> Estimate | None:
        """From the fresh pairs where there are enough, or else with an interval that holds for all set-ups at once."""
        for first in (self.first_fresh_pass, 0):
            speeds = self.speeds(one, usual, first) if usual in self.trials else []
            if len(speeds) >= (FEWEST_LAUNCHES if first else 1):
                return times_as_fast(speeds, self.speeds(usual, one, first), 1 if first else len(self.trials))
        return None

    def ranked(self, setups: Sequence[Setup]) -> list[Setup]:
        """As with prl's workers, twice the environments or threads must gain 2 %."""
        timed = [one for one in setups if one in self.trials and one not in self.failures]
        return sorted(
            timed, key=lambda one: -statistics.median(self.speeds(one, one)) / (one.environments * one.threads) ** 0.03
        )
