"""The techniques survey's own REINFORCE program on multiprocessing.Pool, measured here."""

from __future__ import annotations

from experiments.criteria.definitions import REGIME_NAMES, Experiment
from experiments.criteria.documents import Documents
from plots.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import interval, number
from plots.studies.reinforce.runs import Reinforce
from plots.studies.reinforce.tables import short_of
from plots.subjects import Subject, subject_table, summary_row
from plots.verdicts import NO_FIGURE, OVERSUBSCRIBED, Verdict, judge_figure, not_judged, not_run

_JUDGED = "program-pool-4"


def _subject(label: str, cell: str, verdict: Verdict = NO_FIGURE) -> Subject:
    serial = "wait-serial" if cell.startswith("wait") else "serial"
    return Subject(label, f"reinforce.program-{cell}", f"reinforce.program-{serial}", verdict)


def _their_speedup(experiment: Experiment, documents: Documents) -> float:
    return float(documents.row(experiment.id, "parallel, 4 processes")["speedup"])


def _verdict(experiment: Experiment, documents: Documents, records: RecordSet) -> Verdict:
    runs, speedup = Reinforce(records), _subject("", "pool-4").speedup(records)
    if speedup is None:
        return not_run(runs.why_missing("program-serial" if runs.runs(_JUDGED) else _JUDGED))
    if runs.oversubscribed(_JUDGED):
        return OVERSUBSCRIBED
    figure, tolerance = _their_speedup(experiment, documents), experiment.parameters["tolerance"]
    return short_of(runs, _JUDGED, documents) or judge_figure(speedup, figure, tolerance)


def program_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    subjects = [
        _subject("serial", "serial"),
        _subject("pool", "pool-2"),
        _subject("pool", "pool-4", _verdict(experiment, documents, records)),
        _subject("serial", "wait-serial"),
        _subject("pool", "wait-pool-4", not_judged("emulated")),
    ]
    return subject_table("D0.program", "The document's own program; a round is an epoch", records, subjects)


def program_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Row:
    speedup, theirs = _subject("", "pool-4").speedup(records), number(_their_speedup(experiment, documents))
    measured = (number(speedup.value), interval(speedup), speedup.n) if speedup else None
    verdict, what = _verdict(experiment, documents, records), "speedup, the document's design, pool, W = 4"
    return summary_row(experiment.id, what, theirs, measured, verdict, REGIME_NAMES["as_is"])
