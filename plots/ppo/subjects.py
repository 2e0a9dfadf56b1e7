"""Speed and time by phase of a document's own program (experiments/subjects)."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

from prl.report.estimates.estimates import Estimates
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NO_ESTIMATE, NOTHING, inline_cell, milliseconds, whole, with_interval
from plots.ppo.timing import POLICY_PURPOSES, rounds_of
from plots.verdicts import Verdict, not_run
from prl.statistics import Estimate

_COLUMNS = ("program", "workers", "cost", "steps/s", "speedup", "steps a round", "sampling ms", "learning ms")
_COLUMNS_OF_TRANSFERS = ("weights ms", "trajectories ms", "n", "verdict")


@dataclass(frozen=True)
class Subject:
    """A configuration of a document's program. The names `cell` and `baseline` include the study's prefix."""

    label: str
    cell: str
    baseline: str
    verdict: Verdict

    @property
    def study(self) -> str:
        return "reinforce" if self.cell.startswith("reinforce.") else "ppo"

    def speedup(self, records: RecordSet) -> Estimate | None:
        return Estimates(records).of(f"{self.study}.speedup", self.cell, self.baseline)


def _row(records: RecordSet, subject: Subject) -> Row:
    cell, runs = records.plan["cells"][subject.cell], list(records.runs.get(subject.cell, {}).values())
    known = (subject.label, str(cell["workers"]), "native" if cell["regime"] == "as_is" else "emulated")
    if not runs:
        return Row((*known, *[NOTHING] * 7, "0", not_run(records.missing[subject.cell])), measured=False)

    def typical(part: str, key: str) -> float:
        return records.method.estimate([run[part][key] / rounds_of(run) for run in runs]).value

    estimates = Estimates(records)
    speedup = "1" if subject.cell == subject.baseline else with_interval(subject.speedup(records))
    cells = [inline_cell(estimates.of(f"{subject.study}.speed", subject.cell)), speedup]
    cells.append(whole(typical("counts", "environment_steps")))
    cells += [milliseconds(typical("seconds", phase)) for phase in ("collect", "learn")]
    for purpose in POLICY_PURPOSES:
        is_sent = purpose in runs[0]["communication"]
        seconds = estimates.of(f"{subject.study}.{purpose}_seconds", subject.cell) if is_sent else None
        cells.append(inline_cell(seconds, scale=1e3))
    return Row((*known, *cells, str(len(runs)), subject.verdict))


def subject_table(identity: str, title: str, records: RecordSet, subjects: Iterable[Subject]) -> Table:
    """Returns the table of these programs. It has no rows for results of releases that could not run them."""
    rows = tuple(_row(records, subject) for subject in subjects if records.cell(subject.cell))
    columns = (*_COLUMNS, *_COLUMNS_OF_TRANSFERS)
    title += "; n counts launches, of which a speedup uses only those that have a pair"
    return Table(identity, title, columns, rows, frozenset({1, *range(3, 11)}), frozenset({3, 4, 8, 9}))


def summary_row(
    table: str, what: str, theirs: str, measured: tuple[str, str, int | str] | None, verdict: Verdict, where: str
) -> Row:
    """A row of plots/verdicts/summary.py. `measured` has the figure, its interval and its replicates."""
    figure, bounds, n = measured or NO_ESTIMATE
    return Row((table, what, theirs, figure, bounds, str(n), verdict, where), measured=int(n) > 0)
