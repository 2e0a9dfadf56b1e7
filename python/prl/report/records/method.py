"""The statistical method: how repeated runs are summarised, and when a target return counts as reached."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from prl.measuring.estimates import ERROR, speedup, typical
from prl.statistics import Estimate, Statistic, bootstrap, mean, median, paired_ratio

median_interval = typical


@dataclass(frozen=True)
class Method:
    """The defaults are the current method. Other values show what a verdict would be without an amendment."""

    in_a_row: int = 5  # the consecutive evaluations that must reach a target
    medians: bool = True
    knows_endings: bool = True  # whether the plan tells if sampling stopped early; if not, the sample size does
    in_turns: bool = True  # whether a pair's runs must have been interleaved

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
        """The ratio of paired runs. A single numerator is compared with all denominators, without an interval."""
        if among == 1 and not self.medians:
            return paired_ratio(numerators, denominators)
        return speedup(numerators, denominators, among, error if self.knows_endings else None)
