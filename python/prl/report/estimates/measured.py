"""An estimate together with its comparison, its configurations and the checks that it fails."""

from __future__ import annotations

from dataclasses import dataclass, replace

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
    unreached: tuple[str, ...] = ()  # the sides ("subject", "baseline") where half or more of the seeds missed

    def scaled(self, factor: float) -> Measured:
        plain = super().scaled(factor)
        bound = None if self.bound is None else self.bound * factor
        return replace(
            self, value=plain.value, low=plain.low, high=plain.high, bound=bound, factor=self.factor * factor
        )

    @property
    def caveat(self) -> str:
        if self.faults:
            return f" ({FAILED_CHECK})"
        return super().caveat or (f" ({100 - 5 / self.among:.4g} %)" if self.among > 1 else "")


def faults_of(estimate: Estimate) -> tuple[str, ...]:
    return estimate.faults if isinstance(estimate, Measured) else ()
