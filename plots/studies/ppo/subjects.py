"""Speed and time by phase of a document's own program (experiments/subjects)."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from plots.estimates.estimates import Estimates
from plots.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, number, whole, with_interval
from plots.studies.ppo.timing import POLICY_PURPOSES, per_round, rate, rounds_of
from plots.verdicts import Verdict, not_run
from prl.statistics import Estimate

_COLUMNS = ("program", "workers", "cost", "steps/s", "speedup", "steps a round", "sampling ms", "learning ms")
_COLUMNS_OF_TRANSFERS = ("weights ms", "trajectories ms", "n", "verdict")


@dataclass(frozen=True)
class Subject:
    """`cell` and `baseline` are full names."""

    label: str
    cell: str
    baseline: str
    verdict: Verdict

    def speedup(self, records: RecordSet) -> Estimate | None:
        study = "reinforce" if self.cell.startswith("reinforce.") else "ppo"
        return Estimates(records).of(f"{study}.speedup", self.cell, self.baseline)


def _row(records: RecordSet, subject: Subject) -> Row:
    cell, runs = records.plan["cells"][subject.cell], list(records.runs.get(subject.cell, {}).values())
    known = (subject.label, str(cell["workers"]), "native" if cell["regime"] == "as_is" else "emulated")
    if not runs:
        return Row((*known, *[NOTHING] * 7, "0", not_run(records.missing[subject.cell])), measured=False)

    def over_launches(quantity: Callable[[Record], float]) -> Estimate:
        return records.method.estimate([quantity(run) for run in runs])

    def phase(name: str) -> str:
        return number(over_launches(lambda run: 1e3 * run["seconds"][name] / rounds_of(run)).value)

    def transfer(purpose: str) -> str:
        if purpose not in runs[0]["communication"]:
            return NOTHING
        return with_interval(over_launches(lambda run: 1e3 * per_round(run, purpose, "transfer_seconds")))

    speedup = "1" if subject.cell == subject.baseline else with_interval(subject.speedup(records))
    steps = whole(over_launches(lambda run: run["counts"]["environment_steps"] / rounds_of(run)).value)
    times = (phase("collect"), phase("learn"), *map(transfer, POLICY_PURPOSES))
    return Row((*known, with_interval(over_launches(rate)), speedup, steps, *times, str(len(runs)), subject.verdict))


def subject_table(identity: str, title: str, records: RecordSet, subjects: Iterable[Subject]) -> Table:
    """Folders of earlier releases have none of these cells, and get no rows."""
    rows = tuple(_row(records, subject) for subject in subjects if records.cell(subject.cell))
    title = f"{title}; medians with 95 % intervals. Sampling includes the transfers"
    columns = (*_COLUMNS, *_COLUMNS_OF_TRANSFERS)
    return Table(identity, title, columns, rows, frozenset({1, *range(3, 11)}), frozenset({3, 4, 8, 9}))


def summary_row(
    table: str, what: str, theirs: str, measured: tuple[str, str, int] | None, verdict: Verdict, where: str
) -> Row:
    """In the form of plots/verdicts/summary.py. `measured`: the figure, its interval and its replicates."""
    figure, bounds, n = measured or (NOTHING, NOTHING, 0)
    return Row((table, what, theirs, figure, bounds, str(n), verdict, where), measured=bool(n))
