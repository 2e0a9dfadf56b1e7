"""The document's speedups and communication beside its design run here and ours.

Only its design gets a verdict: its speedups at native cost, with a core for each worker, and its shares of a round.
Every page takes those verdicts from here.
"""

from __future__ import annotations

from dataclasses import dataclass

from experiments.criteria.definitions import REGIME_NAMES, Experiment
from experiments.criteria.documents import Documents
from experiments.planning.quick import is_quick
from plots.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, percent, percent_interval, with_interval
from plots.studies.ppo.communication_tables import TOTAL, document_rows, transfer
from plots.studies.ppo.speed_tables import amdahl_bound, amdahl_limit
from plots.studies.ppo.subjects import summary_row
from plots.studies.ppo.timing import Timing
from plots.verdicts import Kind, Verdict, emulated, judge_figure, not_run
from prl.statistics import Estimate


@dataclass(frozen=True)
class Comparison:
    """One figure of the document. An estimate is None where its runs are missing."""

    table: str
    label: str
    workers: int
    regime: str
    document: float
    design: Estimate | None
    ours: Estimate | None
    link: Estimate | None
    verdict: Verdict
    put: Estimate | None = None  # the design, with its weights sent through Ray's object store
    cell: str = ""  # of the design, without its regime


# Of the records of the first two releases.
WITHOUT_DESIGN = Verdict(Kind.NOT_COMPARABLE, "MPI replaces Ray")
OTHER_ROUND = Verdict(Kind.NOT_COMPARABLE, "only the share differs, not the time")


def has_design(records: RecordSet) -> bool:
    """Whether the release that made the records could run the document's own programs."""
    return any(".torch-" in name for name in records.plan["cells"])


def shown_regime(records: RecordSet, workers: int) -> str:
    """Native cost where every worker has a core. The quick profile has only emulated steps."""
    return "as_is" if workers <= records.usable_cores and not is_quick(records.plan) else "wait"


def out_of_reach(timing: Timing, cell: str, baseline: str, needed: float) -> Verdict | None:
    """The verdict on a speedup that the baseline's share of learning does not allow here."""
    limit = amdahl_limit(timing, timing.workers(cell), baseline)
    speedup = timing.speedup(cell)
    if speedup is None or max(limit, speedup.low) >= needed:
        return None
    where = "at native cost" if timing.regime == "as_is" else "here"
    return Verdict(Kind.NOT_COMPARABLE, f"Amdahl's law allows {number(limit)} {where}")


def _judge_speedup(experiment: Experiment, timing: Timing, cell: str, figure: float) -> Verdict:
    single, tolerance = experiment.parameters["single"], experiment.parameters["tolerance"]
    speedup = timing.speedup(cell)
    if speedup is None:
        return not_run(timing.why_missing(single if timing.launches(cell) else cell))
    if verdict := out_of_reach(timing, cell, single, figure * (1 - tolerance)):
        return verdict
    if timing.regime == "as_is":
        return judge_figure(speedup, figure, tolerance)
    bound, beaten = amdahl_bound(timing, cell, single)
    reason = f"emulated, with an Amdahl bound of {bound}"
    return Verdict(Kind.NOT_COMPARABLE, f"{reason} (beaten)" if beaten else reason)


def speedups(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Comparison]:
    found = []
    for row in experiment.parameters["speedups"]:
        theirs = documents.row(row["table"], *row["document"])
        workers, figure, cell = int(theirs["workers"]), float(theirs["speedup"]), row["design"]
        timing = Timing(records, shown_regime(records, workers))
        if timing.exists(cell) and timing.oversubscribed(cell):
            timing = Timing(records, "wait")
        verdict = _judge_speedup(experiment, timing, cell, figure) if has_design(records) else WITHOUT_DESIGN
        design, ours, link = (timing.speedup(row.get(side, "")) for side in ("design", "ours", "link"))
        found.append(
            Comparison(
                row["table"], row["label"], workers, timing.regime, figure, design, ours, link, verdict, cell=cell
            )
        )
    return found


def transfers(experiment: Experiment, documents: Documents, records: RecordSet, as_share: bool) -> list[Comparison]:
    """Milliseconds or shares of a round: the document's two rows, then their sum."""
    counts, tolerance = experiment.parameters["communication_workers"], experiment.parameters["tolerance"]
    workers = next((count for count in counts if count <= records.usable_cores), counts[0])
    timing, found = Timing(records, shown_regime(records, workers)), []
    cell = f"torch-ray-{workers}"
    for name, purposes, milliseconds, share in document_rows(documents):
        figure = share if as_share else milliseconds
        design, ours, link, put = (
            transfer(timing, f"{mode}-{workers}", purposes, as_share)
            for mode in ("torch-ray", "mpi", "link", "torch-ray-put")
        )
        spent = transfer(timing, cell, purposes, as_share=False)
        if not has_design(records):
            verdict = WITHOUT_DESIGN
        elif design is None or spent is None:
            verdict = not_run(timing.why_missing(cell))
        elif not as_share:
            verdict = Verdict(Kind.NOT_COMPARABLE, "other hardware")
        else:
            verdict = judge_figure(design, share, tolerance, higher_is_better=False)
            in_reported_round = judge_figure(spent, milliseconds, tolerance, higher_is_better=False)
            if verdict.kind in (Kind.EXCEEDED, Kind.NOT_REACHED) and in_reported_round.kind is not verdict.kind:
                verdict = OTHER_ROUND
            verdict = verdict if timing.regime == "as_is" else emulated(verdict)
        found.append(
            Comparison("D4.communication", name, workers, timing.regime, figure, design, ours, link, verdict, put, cell)
        )
    return found


def is_projected(comparison: Comparison) -> bool:
    """Whether its figure for the link is."""
    return comparison.table == "D4.communication" and comparison.label != TOTAL


def bounds_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    """What the first page leaves out: the limits by Amdahl's law, and prl over a slow link."""
    rows = [
        Row(
            (
                f"speedup, {one.label}, {one.workers} workers",
                REGIME_NAMES[one.regime],
                number(one.document, 2),
                *_sides(one),
                one.verdict,
            ),
            bool(one.ours),
        )
        for one in speedups(experiment, documents, records)
    ]
    for one in transfers(experiment, documents, records, as_share=False):
        what = one.label.replace("together", "all communication")
        label = f"milliseconds, {what}, {one.workers} workers" + ", projected for the link" * is_projected(one)
        rows.append(
            Row((label, REGIME_NAMES[one.regime], f"{one.document:.1f}", *_sides(one), one.verdict), bool(one.ours))
        )
    columns = (
        "figure",
        "steps",
        "reported",
        "PyTorch and Ray",
        "prl",
        "prl over 1 Gb/s",
        "verdict, or Amdahl bounds of both",
    )
    return Table(
        "D4.bounds",
        "The document's figures with bounds and a slow link",
        columns,
        tuple(rows),
        frozenset(range(2, 6)),
        frozenset(range(3, 6)),
    )


def _sides(one: Comparison) -> list[str]:
    return [with_interval(side) if side else NOTHING for side in (one.design, one.ours, one.link)]


def judged_figures(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Row]:
    """The design's figures, for the table of all figures."""
    rows = []
    for what, comparisons, show, bounds in (
        ("speedup", speedups(experiment, documents, records), number, interval),
        ("milliseconds", transfers(experiment, documents, records, as_share=False), number, interval),
        ("share of the round", transfers(experiment, documents, records, as_share=True), percent, percent_interval),
    ):
        for one in comparisons:
            name = f"{what}, the document's design, {one.label}, W = {one.workers}"
            measured = (show(one.design.value), bounds(one.design), one.design.n) if one.design else None
            theirs = show(one.document, {"speedup": 2, "milliseconds": 4}.get(what, 3))
            rows.append(summary_row(one.table, name, theirs, measured, one.verdict, REGIME_NAMES[one.regime]))
    return rows
