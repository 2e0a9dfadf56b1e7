"""D4.communication: what weights and trajectories cost a round, by regime and number of workers."""

from __future__ import annotations

from experiments.criteria.definitions import REGIME_NAMES, REGIMES, Experiment
from experiments.criteria.documents import Documents
from plots.estimates.estimates import as_share_of_time
from plots.tables.host_column import with_hosts
from plots.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, milliseconds, number, percent, percent_interval, size, whole
from plots.studies.ppo.timing import ALL_PURPOSES, POLICY_PURPOSES, Timing, per_round, share
from plots.verdicts import OVERSUBSCRIBED, Kind, Verdict, not_run
from prl.statistics import Estimate

# The document's rows and the purposes that they are measured as.
_ROWS = {
    "policy weight synchronisation": ("weights",),
    "trajectory transfer": ("trajectories",),
}
TOTAL = "together"
# What learning moves, wherever it is done.
_LEARNING_PURPOSES = (*POLICY_PURPOSES, "gradients")


def transfer(timing: Timing, cell: str, purposes: tuple[str, ...], as_share: bool) -> Estimate | None:
    """Milliseconds of a round, or the share of it; for one of the document's rows, or for both."""
    name = purposes[0] if len(purposes) == 1 else "transfer"
    if as_share:
        return timing.estimates.of(f"ppo.{name}_share", cell)
    seconds = timing.estimates.of(f"ppo.{name}_seconds", cell)
    return seconds.scaled(1e3) if seconds else None


def document_rows(documents: Documents) -> list[tuple[str, tuple[str, ...], float, float]]:
    """(name, purposes, milliseconds, share) of both rows and of their sum."""
    rows = documents.rows("D4.communication")
    listed = [(r["communication"], _ROWS[r["communication"]], r["mean_ms"], r["share_of_total"]) for r in rows]
    total_share = documents.tables["D4.communication"]["total_share"]
    return [*listed, (TOTAL, POLICY_PURPOSES, sum(row["mean_ms"] for row in rows), total_share)]


def judge_share(experiment: Experiment, timing: Timing, purposes: tuple[str, ...], figure: float) -> Verdict:
    cell = experiment.parameters["judged_cell"]
    if not timing.launches(cell):
        return not_run(timing.why_missing(cell))
    if timing.oversubscribed(cell):
        return OVERSUBSCRIBED
    return Verdict(Kind.NOT_COMPARABLE, experiment.parameters["not_comparable"])


def _judged_row(experiment: Experiment, timing: Timing, row: tuple[str, tuple[str, ...], float, float]) -> Row:
    name, purposes, document_ms, document_share = row
    cell = experiment.parameters["judged_cell"]
    verdict = judge_share(experiment, timing, purposes, document_share)
    known = (REGIME_NAMES[timing.regime], name, number(document_ms, 4), percent(document_share, 3))
    part = transfer(timing, cell, purposes, as_share=True)
    spent = transfer(timing, cell, purposes, as_share=False)
    if part is None or spent is None:
        return Row((*known, NOTHING, NOTHING, NOTHING, "0", verdict), measured=False)
    measured = (number(spent.value), percent(part.value), percent_interval(part), str(part.n))
    return Row((*known, *measured, verdict), strong=name == TOTAL)


def judged_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    timings = [Timing(records, regime) for regime in REGIMES]
    rows = [_judged_row(experiment, timing, row) for timing in timings for row in document_rows(documents)]
    columns = ("regime", "communication", "doc. ms", "doc. share", "ms per round", "share", "95 % interval", "n", "verdict")
    title = f"{documents.tables[experiment.id]['title']}: MPI with 4 workers against the document"
    table = Table(experiment.id, title, columns, tuple(rows), frozenset(range(2, 8)))
    cell = experiment.parameters["judged_cell"]
    return with_hosts(table, [timing.hosts(cell) for timing in timings for _ in document_rows(documents)], 2)


def _detail_row(timing: Timing, label: str, cell: str) -> Row:
    workers = str(timing.workers(cell))
    if not timing.launches(cell):
        return Row((label, workers, *[NOTHING] * 8, f"0, {not_run(timing.why_missing(cell))}"), measured=False)

    def mean_of(purposes: tuple[str, ...], key: str) -> float:
        return timing.typical(cell, lambda record: sum(per_round(record, purpose, key) for purpose in purposes))

    together = as_share_of_time(timing.estimate(cell, lambda record: share(record, _LEARNING_PURPOSES)))
    cells = (
        milliseconds(mean_of(("weights",), "transfer_seconds")),
        milliseconds(mean_of(("trajectories",), "transfer_seconds")),
        milliseconds(mean_of(("gradients",), "transfer_seconds")),
        percent(together.value),
        percent_interval(together),
        milliseconds(mean_of(ALL_PURPOSES, "waiting_seconds")),
        size(mean_of(ALL_PURPOSES, "bytes")),
        whole(mean_of(ALL_PURPOSES, "messages")),
        str(together.n),
    )
    return Row((label, f"{workers} (o)" if timing.oversubscribed(cell) else workers, *cells))


def detail_table(experiment: Experiment, records: RecordSet, regime: str) -> Table:
    timing = Timing(records, regime)
    rows = [_detail_row(timing, row.label, row.cell) for row in experiment.rows if timing.exists(row.cell)]
    columns = (
        *("configuration", "W", "weights ms", "traj. ms", "gradients ms", "share", "95 % interval", "waiting ms"),
        *("bytes", "messages", "n"),
    )
    title = f"A round by number of workers, {REGIME_NAMES[regime]}; (o): more workers than cores"
    table = Table(experiment.id, title, columns, tuple(rows), frozenset(range(1, 11)))
    return with_hosts(table, [timing.hosts(row.cell) for row in experiment.rows if timing.exists(row.cell)], 2)


def communication_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    details = [detail_table(experiment, records, regime) for regime in REGIMES]
    return [judged_table(experiment, documents, records), *details]
