"""Runs of tabular Q-learning: what records say of a cell, by launch or seed."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray

from plots.estimates.estimates import Estimates
from plots.estimates.pairing import ratio_in_pairs
from plots.records import Record, RecordSet
from plots.verdicts import OVERSUBSCRIBED, Verdict, not_run
from prl.statistics import Estimate, bootstrap, mean


def updates_per_second(record: Record) -> float:
    return float(record["updates_per_second"])


def absolute_error(record: Record) -> float:
    return float(record["error"])


def subset_bias(record: Record) -> float:
    """How far the solution of the subsets' equation lies from Q*, as a share of the largest value."""
    return float(record["optimum"]["own_bias"]) / float(record["optimum"]["largest_value"])


def subset_error(record: Record) -> float:
    """How far the run ended from the solution of the subsets' equation, as a share of the largest value."""
    return float(record["own_error"]) / float(record["optimum"]["largest_value"])


def relative_error(record: Record) -> float:
    return float(record["error"]) / float(record["optimum"]["largest_value"])


def learning_seconds(record: Record) -> float:
    """Until the error that was asked for was reached, or the whole run where it was not."""
    return float(record["seconds"]["learn"])


def steps_taken(record: Record) -> float:
    return float(record["counts"]["environment_steps"])


def _ratio_of_means(numerators: NDArray[np.float64], denominators: NDArray[np.float64]) -> NDArray[np.float64]:
    return mean(numerators) / mean(denominators)


def step_size_text(record: Record) -> str:
    """As an equation of the visits n, in place of the option's words."""
    kind, _, value = str(record["configuration"]["hyperparameters"]["step_size"]).partition(":")
    if kind == "constant":
        return value
    return "1/n" if float(value) == 1 else f"1/n^{value}"


class Tabular:
    """The tabular cells of a set of records, or those of a study; names without 'tabular.', or the study's."""

    def __init__(self, records: RecordSet, family: str = "tabular"):
        self._records = records
        self._family = family
        self.estimates = Estimates(records, f"{family}.")

    @property
    def usable_cores(self) -> int:
        return self._records.usable_cores

    def cells(self, group: str) -> list[str]:
        """Those of a group that have runs, as they are defined: the order in which the plan runs them."""
        names = [name.removeprefix(f"{self._family}.") for name in self._records.runs if name.startswith(f"{self._family}.")]
        return [name for name in names if name.partition("-")[0] == group]

    def runs(self, cell: str) -> dict[int, Record]:
        return self._records.runs.get(f"{self._family}.{cell}", {})

    def why_not(self, cells: list[str]) -> Verdict | None:
        """Why these cells give no verdict, if they don't."""
        for cell in cells:
            if not self.runs(cell):
                return not_run(self._records.missing.get(f"{self._family}.{cell}", "no such configuration in these records"))
        busy = any(record["oversubscribed"] for cell in cells for record in self.runs(cell).values())
        return OVERSUBSCRIBED if busy else None

    def values(self, cell: str, quantity: Callable[[Record], float]) -> list[float]:
        return [quantity(record) for record in self.runs(cell).values()]

    def estimate(self, cell: str, quantity: Callable[[Record], float]) -> Estimate:
        return bootstrap([self.values(cell, quantity)], mean)

    def timing(self, cell: str, quantity: Callable[[Record], float]) -> Estimate:
        return self._records.method.estimate(self.values(cell, quantity))

    def paired(self, numerator: str, denominator: str, quantity: Callable[[Record], float]) -> Estimate | None:
        """Ratio of cells whose launches ran side by side."""
        return ratio_in_pairs(self.estimates.method, self.runs(numerator), self.runs(denominator), quantity)

    def unpaired(self, numerator: str, denominator: str, quantity: Callable[[Record], float], among: int = 1) -> Estimate:
        """Ratio of means over seeds, whose numbers of steps have nothing to do with each other. The intervals of `among` such
        ratios hold together."""
        groups = [self.values(numerator, quantity), self.values(denominator, quantity)]
        return bootstrap(groups, _ratio_of_means, 0.025 / among, positive=True)

    def reached(self, cell: str) -> str:
        runs = self.runs(cell)
        return f"{sum(bool(record['reached']) for record in runs.values())}/{len(runs)}"
