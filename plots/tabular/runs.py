"""Runs of tabular Q-learning: what records say of a cell, by launch or seed."""

from __future__ import annotations

from prl.study.kinds import DEVIATION, SECONDS, measures
from prl.report.records import Record, RecordSet
from plots.verdicts.rules import Quantity, Rules
from plots.verdicts.rules import steps_taken as steps_taken
from prl.statistics import Estimate, bootstrap, mean


def updates_per_second(record: Record) -> float:
    return float(record["updates_per_second"])


@measures(DEVIATION)
def absolute_error(record: Record) -> float:
    return float(record["error"])


@measures(DEVIATION)
def subset_bias(record: Record) -> float:
    """How far the solution of the subsets' equation lies from Q*, as a share of the largest value."""
    return float(record["optimum"]["own_bias"]) / float(record["optimum"]["largest_value"])


@measures(DEVIATION)
def subset_error(record: Record) -> float:
    """How far the run ended from the solution of the subsets' equation, as a share of the largest value."""
    return float(record["own_error"]) / float(record["optimum"]["largest_value"])


@measures(DEVIATION)
def relative_error(record: Record) -> float:
    return float(record["error"]) / float(record["optimum"]["largest_value"])


@measures(SECONDS)
def learning_seconds(record: Record) -> float:
    """Until the error that was asked for was reached, or the whole run where it was not."""
    return float(record["seconds"]["learn"])


def step_size_text(record: Record) -> str:
    """As an equation of the visits n, in place of the option's words."""
    kind, _, value = str(record["configuration"]["hyperparameters"]["step_size"]).partition(":")
    if kind == "constant":
        return value
    return "1/n" if float(value) == 1 else f"1/n^{value}"


class Tabular(Rules):
    """The tabular cells of a set of records, or those of a study; names without 'tabular.', or the study's."""

    # Most tabular quantities are errors, which are averaged over seeds.
    estimate = Rules.mean
    timing = Rules.estimate
    why_not = Rules.why_not_timed

    def __init__(self, records: RecordSet, family: str = "tabular"):
        super().__init__(records, family)

    @property
    def usable_cores(self) -> int:
        return self.records.usable_cores

    def cells(self, group: str) -> list[str]:
        """Those of a group that have runs, as they are defined: the order in which the plan runs them."""
        return [name.removeprefix(self._prefix) for name in self.records.runs if name.startswith(f"{self._prefix}{group}-")]

    def unpaired(self, numerator: str, denominator: str, quantity: Quantity, among: int = 1) -> Estimate:
        """Ratio of means over seeds, whose numbers of steps have nothing to do with each other. The intervals of `among` such
        ratios hold together."""
        groups = [self.values(numerator, quantity), self.values(denominator, quantity)]
        return bootstrap(groups, lambda first, second: mean(first) / mean(second), 0.025 / among, positive=True)

    def reached(self, cell: str) -> str:
        runs = self.runs(cell)
        return f"{sum(bool(record['reached']) for record in runs.values())}/{len(runs)}"
