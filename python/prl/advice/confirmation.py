"""Tests the search's winner against another setting on fresh seeds, since the seeds that chose it were lucky."""

from __future__ import annotations

import math
import statistics
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from prl.advice.candidates import Candidate
from prl.advice.learning import Curve, Trainer, expected_seconds
from prl.advice.timed_problem import Disturbed
from prl.errors import Error
from prl.measuring.clock import Budget, OutOfTime
from prl.measuring.decisions import Side, compared, may_stop
from prl.measuring.estimates import FEWEST, LOOKS, speedup
from prl.measuring.series import Series, spread
from prl.statistics import Estimate

FIRST_SEED = 101  # higher than any seed of the search
_TOO_SLOW = 3.0  # a run is cut at this multiple of the winner's time in the search
# The standard deviation of the log ratio of two seeds' times, assumed while too few seeds have run.
_USUAL_DEVIATION = 0.4
_SMALLEST_GAIN = 1.25  # the smallest gain that a predicted budget is meant to detect


@dataclass(frozen=True)
class Confirmation:
    """The runs of the winner and its rival on fresh seeds. Element k of both lists has the same seed."""

    level: float
    winner: list[Curve]
    own: list[Curve]  # the runs of the setting to beat
    failures: Mapping[Candidate, str] = field(default_factory=dict)

    def _seconds(self) -> tuple[list[float], list[float]]:
        """Seconds per seed of the rival and of the winner. A miss counts twice, unless it is a rival's cut run."""
        return (
            [curve.spent(self.level) * (1 + (curve.level < self.level and not curve.cut)) for curve in self.own],
            [curve.spent(self.level) * (1 + (curve.level < self.level)) for curve in self.winner],
        )

    @property
    def sooner(self) -> Estimate:
        """The winner's speedup in time to hold the target return."""
        return speedup(*self._seconds()) if self.winner else Estimate(math.nan, math.nan, math.nan, 0)

    @property
    def side(self) -> Side:
        """Whether the winner is faster. The median hides a few very slow seeds, so its mean must be shorter too."""
        side, (own, _) = compared(self.sooner), self._seconds()
        if side is Side.ABOVE and expected_seconds(self.winner, self.level) >= statistics.fmean(own):
            return Side.UNDECIDED
        return side

    def seconds_to_tell(self, pair_seconds: float) -> float:
        """The predicted seconds of fresh seeds that would decide the test, from the gain and the scatter so far."""
        ratios = [math.log(own / winner) for own, winner in zip(*self._seconds(), strict=True)]
        deviation = statistics.stdev(ratios) if len(ratios) >= FEWEST else _USUAL_DEVIATION
        gain = max(abs(statistics.median(ratios or [0.0])), math.log(_SMALLEST_GAIN))
        return pair_seconds * max(2 * FEWEST, 2 * len(ratios), math.ceil((3 * deviation / gain) ** 2))


def confirm(trainer: Trainer, winner: Candidate, own: Candidate, run_seconds: float, budget: Budget) -> Confirmation:
    """Runs pairs of seeds until they decide or the budget ends. `run_seconds` is the winner's time in the search."""
    limit = _TOO_SLOW * run_seconds
    failures: dict[Candidate, str] = {}

    def take(one: Candidate, index: int) -> Curve:
        seconds = min(limit, budget.left())
        try:
            curve = trainer.curve(one, FIRST_SEED + index, seconds)
        except Disturbed:
            raise OutOfTime from None
        except Error as error:
            failures[one] = str(error)
            return Curve(limit, cut=True)
        if curve.cut and seconds < limit:
            raise OutOfTime
        return curve

    def so_far() -> Confirmation:
        return Confirmation(trainer.target, series.paired(winner, own), series.paired(own, winner), failures)

    def undecided(_: Mapping[Candidate, Sequence[Curve]]) -> list[Candidate]:
        sooner = so_far().sooner
        return [] if winner in failures or may_stop(sooner, 1.0) or sooner.n == LOOKS[1] else [winner, own]

    series = Series(take, {winner: 0, own: 0}, [undecided], budget.left())
    budget.say(f"fresh seeds for {winner.name}, and for {own.name}")
    with suppress(OutOfTime):
        list(spread(series))
    return so_far()
