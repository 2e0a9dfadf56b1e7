"""Compares the PPO document's speedups and communication with prl and with the 'design', our reconstruction.

Only the design gets a verdict: its speedups and its shares of a round, at native cost with a core for each worker.
Every page takes those verdicts from here.
"""

from __future__ import annotations

from dataclasses import dataclass

from prl.study.definitions import REGIME_NAMES, Experiment
from prl.study.documents import Documents
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import estimate_cells, inline_cell, number, percent, share_cells, tenths
from plots.ppo.communication_tables import TOTAL, document_rows, judged_workers, transfer
from plots.ppo.speed_tables import amdahl_limit, amdahl_remark
from plots.ppo.subjects import summary_row
from plots.ppo.timing import Timing, shown_regime
from plots.verdicts import Kind, Verdict, judge_figure, not_run
from prl.statistics import Estimate


@dataclass(frozen=True)
class Comparison:
    """A reported number, beside those measured here. An estimate is None where its runs are missing."""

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
    cell: str = ""  # the name of the design's configuration, without the kind of step cost


# The records of the first two releases have no runs of the document's design.
WITHOUT_DESIGN = Verdict(Kind.NOT_COMPARABLE, "our reconstruction was not run")
OTHER_ROUND = Verdict(Kind.NOT_COMPARABLE, "the share mostly shows how long a whole round takes on this machine")


def has_design(records: RecordSet) -> bool:
    """Whether the release that made the records could run the document's own programs."""
    return any(".torch-" in name for name in records.plan["cells"])


def out_of_reach(timing: Timing, cell: str, baseline: str, needed: float) -> Verdict | None:
    """Returns 'not comparable' if Amdahl's law rules out the `needed` speedup on this machine, and otherwise None."""
    limit = amdahl_limit(timing, timing.workers(cell), baseline)
    speedup = timing.speedup(cell)
    if speedup is None or max(limit, speedup.low) >= needed:
        return None
    limited = (
        f"Amdahl's law limits our reconstruction with {timing.workers(cell)} workers to a speedup of {number(limit)}"
    )
    return Verdict(Kind.NOT_COMPARABLE, f"{limited}, and the criterion needs {number(needed, 2)}")


def _judge_speedup(experiment: Experiment, timing: Timing, cell: str, figure: float) -> Verdict:
    single, tolerance = experiment.parameters["single"], experiment.parameters["tolerance"]
    speedup = timing.speedup(cell)
    if speedup is None:
        return not_run(timing.why_missing(single if timing.launches(cell) else cell))
    if verdict := out_of_reach(timing, cell, single, figure * (1 - tolerance)):
        return verdict
    if timing.regime == "as_is":
        return judge_figure(speedup, figure, tolerance)
    return Verdict(Kind.NOT_COMPARABLE, f"emulated, {amdahl_remark(timing, cell, single)}")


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
        reported = (row["table"], row["label"], workers, timing.regime, figure)
        found.append(Comparison(*reported, design, ours, link, verdict, cell=cell))
    return found


def transfers(experiment: Experiment, documents: Documents, records: RecordSet, as_share: bool) -> list[Comparison]:
    """Compares the transfers of weights, of trajectories and of both, in milliseconds or as shares of a round."""
    workers, tolerance = judged_workers(experiment.parameters, records), experiment.parameters["tolerance"]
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
            verdict = Verdict(Kind.NOT_COMPARABLE, "the document used other hardware")
        elif timing.regime != "as_is":
            verdict = Verdict(
                Kind.NOT_COMPARABLE, "with emulated steps, a share cannot confirm or refute the reported one"
            )
        else:
            verdict = judge_figure(design, share, tolerance, higher_is_better=False)
            in_reported_round = judge_figure(spent, milliseconds, tolerance, higher_is_better=False)
            if verdict.kind in (Kind.EXCEEDED, Kind.NOT_REACHED) and in_reported_round.kind is not verdict.kind:
                verdict = OTHER_ROUND
        reported = ("D4.communication", name, workers, timing.regime, figure)
        found.append(Comparison(*reported, design, ours, link, verdict, put, cell))
    return found


def is_projected(comparison: Comparison) -> bool:
    """Whether the comparison's figure for the link is projected."""
    return comparison.table == "D4.communication" and comparison.label != TOTAL


def _bounds_row(label: str, reported: str, figure: Comparison) -> Row:
    sides = map(inline_cell, (figure.design, figure.ours, figure.link))
    return Row((label, REGIME_NAMES[figure.regime], reported, *sides, figure.verdict), measured=bool(figure.ours))


def bounds_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    """What the first page leaves out: the limits by Amdahl's law, and prl over a slow link."""
    rows = []
    for gain in speedups(experiment, documents, records):
        rows.append(_bounds_row(f"speedup, {gain.label}, {gain.workers} workers", number(gain.document, 2), gain))
    for time in transfers(experiment, documents, records, as_share=False):
        label = f"milliseconds, {time.label.replace(TOTAL, 'all communication')}, {time.workers} workers"
        label += ", projected for the link" if is_projected(time) else ""
        rows.append(_bounds_row(label, tenths(time.document), time))
    sides = ("PyTorch and Ray", "prl", "prl over 1 Gb/s")
    columns = ("figure", "steps", "reported", *sides, "verdict, or Amdahl bounds of both")
    title = "The document's figures with bounds and a slow link"
    return Table("D4.bounds", title, columns, tuple(rows), frozenset(range(2, 6)), frozenset(range(3, 6)))


def judged_figures(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Row]:
    """Returns the PyTorch program's results as rows for the summary of all verdicts."""
    rows = []
    for what, figures, show, digits, cells in (
        ("speedup", speedups(experiment, documents, records), number, 2, estimate_cells),
        ("milliseconds", transfers(experiment, documents, records, as_share=False), number, 4, estimate_cells),
        ("share of the round", transfers(experiment, documents, records, as_share=True), percent, 3, share_cells),
    ):
        for figure in figures:
            name = f"{what}, the document's design, {figure.label}, W = {figure.workers}"
            reported, regime = show(figure.document, digits), REGIME_NAMES[figure.regime]
            rows.append(summary_row(figure.table, name, reported, cells(figure.design), figure.verdict, regime))
    return rows
