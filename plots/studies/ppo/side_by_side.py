"""The document's speedups and communication beside its design run here and ours.

Only its design gets a verdict: its speedups at native cost, with a core for each worker, and its shares of a round.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from experiments.criteria.definitions import REGIME_NAMES, Experiment
from experiments.criteria.documents import Documents
from plots import hosts
from plots.records import Record, RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, interval, number, percent, percent_interval
from plots.studies.ppo.communication_tables import TOTAL, document_rows
from plots.studies.ppo.speed_tables import amdahl_bound
from plots.subjects import summary_row, with_interval
from plots.timing import Timing, per_round, round_seconds
from plots.verdicts import Kind, Verdict, emulated, judge_figure, not_judged, not_run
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


# Of the records of the first two releases.
WITHOUT_DESIGN = Verdict(Kind.NOT_COMPARABLE, "MPI replaces Ray")


def has_design(records: RecordSet) -> bool:
    """Whether the release that made the records could run the document's own programs."""
    return any(".torch-" in name for name in records.plan["cells"])


def _regime(records: RecordSet, workers: int) -> str:
    return "as_is" if workers <= records.usable_cores else "wait"


def _bounds(timing: Timing, baselines: dict[str, str]) -> Verdict:
    """In the order of the cells."""
    bounds = [amdahl_bound(timing, cell, baseline) for cell, baseline in baselines.items()]
    return not_judged("bounds " + ", ".join(bound + " (beaten)" * beaten for bound, beaten in bounds))


def speedups(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Comparison]:
    parameters, found = experiment.parameters, []
    for row in parameters["speedups"]:
        theirs = documents.row(row["table"], *row["document"])
        workers, figure = int(theirs["workers"]), float(theirs["speedup"])
        timing = Timing(records, _regime(records, workers))
        design = timing.rate_ratio(row["design"], parameters["single"])
        if not has_design(records):
            verdict = WITHOUT_DESIGN
        elif timing.regime != "as_is":
            verdict = _bounds(timing, {row["design"]: parameters["single"], row["ours"]: "serial"})
        elif design is None:
            verdict = not_run(timing.why_missing(row["design"]))
        else:
            verdict = judge_figure(design, figure, parameters["tolerance"])
        ours, link = (timing.rate_ratio(row.get(side, ""), "serial") for side in ("ours", "link"))
        found.append(
            Comparison(row["table"], row["label"], workers, timing.regime, figure, design, ours, link, verdict)
        )
    return found


def _transfer_seconds(record: Record, purposes: tuple[str, ...]) -> float:
    return sum(per_round(record, purpose, "transfer_seconds") for purpose in purposes)


def _link_seconds(record: Record, purposes: tuple[str, ...]) -> float:
    """TCP takes a message over before it has crossed, so only the total can be measured. A part is projected from the
    bytes of the ranks on the other host."""
    if len(purposes) > 1:
        return hosts.communication_seconds(record)
    workers = record["configuration"]["workers"]
    crossing = per_round(record, purposes[0], "bytes") * (workers // 2) / (workers - 1)
    return float(8 * crossing / record["link"]["bits_per_second"])


def _transfer(timing: Timing, cell: str, seconds: Callable[[Record], float], as_share: bool) -> Estimate | None:
    if not timing.launches(cell):
        return None
    return timing.estimate(cell, lambda run: seconds(run) / round_seconds(run) if as_share else 1e3 * seconds(run))


def transfers(experiment: Experiment, documents: Documents, records: RecordSet, as_share: bool) -> list[Comparison]:
    """Milliseconds or shares of a round: the document's two rows, then their sum."""
    counts = experiment.parameters["communication_workers"]
    workers = next((count for count in counts if count <= records.usable_cores), counts[0])
    timing, found = Timing(records, _regime(records, workers)), []
    for name, purposes, milliseconds, share in document_rows(documents):
        figure = share if as_share else milliseconds
        design, ours, link = (
            _transfer(timing, f"{cell}-{workers}", partial(seconds, purposes=purposes), as_share)
            for cell, seconds in (("torch-ray", _transfer_seconds), ("mpi", _transfer_seconds), ("link", _link_seconds))
        )
        if not has_design(records):
            verdict = WITHOUT_DESIGN
        elif design is None:
            verdict = not_run(timing.why_missing(f"torch-ray-{workers}"))
        elif not as_share:
            verdict = Verdict(Kind.NOT_COMPARABLE, "other hardware")
        else:
            verdict = judge_figure(design, figure, experiment.parameters["tolerance"], higher_is_better=False)
            verdict = verdict if timing.regime == "as_is" else emulated(verdict)
        put = _transfer(timing, f"torch-ray-put-{workers}", partial(_transfer_seconds, purposes=purposes), as_share)
        found.append(
            Comparison("D4.communication", name, workers, timing.regime, figure, design, ours, link, verdict, put)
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
        label = f"ms of {one.label}, {one.workers} workers" + ", projected for the link" * is_projected(one)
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
