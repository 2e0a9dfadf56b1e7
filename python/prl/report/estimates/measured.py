"""An estimate together with its comparison, its configurations and the checks that it fails."""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, replace

from prl.measuring.load_guard import DISTURBED, disturbed_text
from prl.statistics import Estimate
from prl.study.kinds import Dependence

FAILED_CHECK = "failed check"


@dataclass(frozen=True)
class Measured(Estimate):
    """A row of estimates.json."""

    id: str = ""
    comparison: str = ""
    quantity: str = ""
    estimator: str = ""
    subject: str = ""
    baseline: str = ""
    cells: tuple[str, ...] = ()  # all configurations whose records went into it
    basis: str = "native"  # "native", "emulated" or "projected"
    oversubscribed: bool = False
    bound: float | None = None
    faults: tuple[str, ...] = ()  # the checks that it fails; an estimate that fails one decides no verdict
    factor: float = 1.0  # the factor by which it was scaled from the exported estimate with the same id
    among: int = 1  # the number of comparisons in the interval's Bonferroni correction
    limit: float | None = None  # the steps or seconds beyond which a censored median is unknown
    depends_on: Dependence = "timing"  # what the value varies with, which follows from the kind of its quantity
    is_count: bool = False  # whether it estimates a count, and not a ratio or a difference of counts
    method: str = ""  # the estimator in words; empty if the value was computed from other estimates
    unreached: tuple[str, ...] = ()  # the sides ("subject", "baseline") where half or more of the seeds missed

    def scaled(self, factor: float) -> Measured:
        plain = super().scaled(factor)
        bound = None if self.bound is None else self.bound * factor
        return replace(
            self, value=plain.value, low=plain.low, high=plain.high, bound=bound, factor=self.factor * factor
        )

    @property
    def is_disturbed(self) -> bool:
        return any(fault.startswith(DISTURBED) for fault in self.faults)

    @property
    def mark(self) -> str:
        """The words with which the figure says that it decides nothing, or ''."""
        if self.is_disturbed:
            return DISTURBED
        return FAILED_CHECK if self.faults else ""

    @property
    def caveat(self) -> str:
        if self.mark:
            return f" ({self.mark})"
        return super().caveat or (f" ({100 - 5 / self.among:.4g} % interval)" if self.among > 1 else "")


def mark_of(estimate: Estimate | None) -> str:
    return estimate.mark if isinstance(estimate, Measured) else ""


def as_disturbed(figure: Estimate | float, programs: Iterable[str]) -> Measured:
    """Marks a timing that no study declares."""
    plain = figure if isinstance(figure, Estimate) else Estimate(figure, math.nan, math.nan, 1)
    return Measured(plain.value, plain.low, plain.high, plain.n, plain.confidence, faults=(disturbed_text(programs),))
