"""D4.communication: what weights and trajectories cost a round, by regime and number of workers."""

from __future__ import annotations

from collections.abc import Iterator

from prl.study.definitions import REGIME_NAMES, REGIMES, Experiment
from prl.study.documents import Documents
from prl.study.planning.table import Values
from prl.report.estimates.declared import built_in_table
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, estimate_cells, milliseconds, number, percent, share_cells, size, whole
from plots.ppo.subjects import summary_row
from plots.ppo.timing import ALL_PURPOSES, POLICY_PURPOSES, Timing, per_round, shown_regime
from plots.tables.declared import filled_table
from plots.tables.host_column import with_hosts
from plots.verdicts import Kind, Verdict, decide, not_run
from plots.verdicts.rules import Rules
from prl.statistics import Estimate

# The document's rows and the purposes that they are measured as.
_ROWS = {
    "policy weight synchronisation": ("weights",),
    "trajectory transfer": ("trajectories",),
}
TOTAL = "together"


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
    why = timing.why_not_timed([experiment.parameters["judged_cell"]])
    return why or Verdict(Kind.NOT_COMPARABLE, experiment.parameters["not_comparable"])


def judged_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    cell, rows, hosts = experiment.parameters["judged_cell"], [], []
    for timing in (Timing(records, regime) for regime in REGIMES):
        for name, purposes, document_ms, document_share in document_rows(documents):
            known = (REGIME_NAMES[timing.regime], name, number(document_ms, 4), percent(document_share, 3))
            spent, part = (transfer(timing, cell, purposes, as_share) for as_share in (False, True))
            verdict = judge_share(experiment, timing, purposes, document_share)
            rows.append(Row((*known, estimate_cells(spent)[0], *share_cells(part), verdict), measured=bool(part)))
            hosts.append(timing.hosts(cell))
    columns = ("regime", "communication", "doc. ms", "doc. share", "ms per round", "share", "95 % interval", "n", "verdict")
    title = f"{documents.tables[experiment.id]['title']}: MPI with 4 workers against the document"
    return with_hosts(Table(experiment.id, title, columns, tuple(rows), frozenset(range(2, 8))), hosts, 2)


def summary_rows(experiment: Experiment, documents: Documents, records: RecordSet) -> Iterator[Row]:
    for name, purposes, _, figure in document_rows(documents):
        verdicts = {regime: judge_share(experiment, Timing(records, regime), purposes, figure) for regime in REGIMES}
        regime, verdict = decide(verdicts, experiment.parameters["decides"])
        part = transfer(Timing(records, regime), experiment.parameters["judged_cell"], purposes, as_share=True)
        what = f"share of the round, {name}, W = 4"
        yield summary_row(experiment.id, what, percent(figure, 3), share_cells(part), verdict, REGIME_NAMES[regime])


def _detail_row(timing: Timing, label: str, cell: str) -> Row:
    workers = str(timing.workers(cell))
    if not timing.launches(cell):
        return Row((label, workers, *[NOTHING] * 8, f"0, {not_run(timing.why_missing(cell))}"), measured=False)

    def mean_of(purposes: tuple[str, ...], key: str) -> float:
        return timing.typical(cell, lambda record: sum(per_round(record, purpose, key) for purpose in purposes))

    *together, launches = share_cells(timing.estimates.of("ppo.exchange_share", cell))
    cells = [milliseconds(mean_of((purpose,), "transfer_seconds")) for purpose in (*POLICY_PURPOSES, "gradients")]
    cells += [*together, milliseconds(mean_of(ALL_PURPOSES, "waiting_seconds"))]
    cells += [size(mean_of(ALL_PURPOSES, "bytes")), whole(mean_of(ALL_PURPOSES, "messages")), launches]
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


def judged_workers(parameters: Values, records: RecordSet) -> int:
    """The number of workers at which the document's communication is judged."""
    counts = parameters["communication_workers"]
    return int(next((count for count in counts if count <= records.usable_cores), counts[0]))


def transport_rows(rules: Rules, parameters: Values) -> Iterator[Values]:
    """With the most ranks that have a core each, and with as many as we assume that the document had."""
    records = rules.records
    cores = (records.cell("as_is.mpi-8") or {}).get("cores_of_hosts") or records.usable_cores
    native, judged = max((ranks for ranks in (4, 8) if ranks <= cores), default=2), judged_workers(parameters, records)
    for regime, ranks in dict.fromkeys([("as_is", native), (shown_regime(records, judged), judged)]):
        timing = Timing(records, regime)
        hosts = timing.hosts(f"mpi-{ranks}")
        of_mpi = f"across {hosts} hosts" if hosts > 1 else "in shared memory"
        for cell, transport in ((f"mpi-{ranks}", of_mpi), (f"link-{ranks}", "over 1 Gb/s")):
            steps = "native cost" if regime == "as_is" else "emulated"
            if timing.launches(cell) and timing.oversubscribed(cell):
                steps += ", oversubscribed"
            yield {"cell": f"{regime}.{cell}", "steps": steps, "transport": transport, "ranks": ranks}


def transports_table(records: RecordSet) -> Table:
    return filled_table(built_in_table("ppo", "transports"), records)
