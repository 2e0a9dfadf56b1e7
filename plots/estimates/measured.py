"""An estimate that knows where it comes from."""

from __future__ import annotations

from dataclasses import dataclass, replace

from experiments.criteria.kinds import Dependence
from prl.statistics import Estimate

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
    basis: str = "native"  # or emulated, or projected
    oversubscribed: bool = False
    bound: float | None = None
    faults: tuple[str, ...] = ()  # the checks that it fails; with any, it decides nothing
    factor: float = 1.0  # by which it was scaled from the row that its id names
    among: int = 1  # the interval is widened, so that its confidence holds for so many intervals at once
    limit: float | None = None  # of a censored median: the steps or seconds up to which the runs tell it
    depends_on: Dependence = "timing"  # from the kind of its quantity
    unreached: tuple[str, ...] = ()  # of "subject" and "baseline", those in which at least half of the seeds missed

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
