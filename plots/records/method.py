"""How records become figures: the estimate over launches, and when a target return counts as reached."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from prl.measuring.estimates import ERROR, speedup, typical
from prl.statistics import Estimate, Statistic, bootstrap, mean, median, paired_ratio

median_interval = typical


@dataclass(frozen=True)
class Method:
    """Other values than the defaults give the earlier outcome of an amendment."""

    in_a_row: int = 5  # evaluations at or above a target
    medians: bool = True
    knows_endings: bool = True  # otherwise a sample's size tells whether it was stopped early
    in_turns: bool = True  # otherwise two runs are a pair however far apart they ran

    @property
    def centre(self) -> Statistic:
        return median if self.medians else mean

    def estimate(self, launches: Sequence[float]) -> Estimate:
        return (
            typical(launches, error=ERROR if self.knows_endings else None)
            if self.medians
            else bootstrap([launches], mean, positive=True)
        )

    def ratio(
        self, numerators: Sequence[float], denominators: Sequence[float], among: int = 1, error: float = ERROR
    ) -> Estimate:
        """The ratio of launches in turns. A single numerator is compared with all denominators, without an interval."""
        if among == 1 and not self.medians:
            return paired_ratio(numerators, denominators)
        return speedup(numerators, denominators, among, error if self.knows_endings else None)
