"""Our repair of the techniques survey's REINFORCE listing, on multiprocessing.Pool."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from prl.study.definitions import REGIME_NAMES, Experiment
from prl.study.documents import Documents
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.formats import estimate_cells, number
from plots.ppo.subjects import Subject, subject_table, summary_row
from plots.reinforce.runs import Reinforce
from plots.reinforce.tables import short_of
from plots.verdicts import NO_FIGURE, OVERSUBSCRIBED, Verdict, decide, judge_figure, not_judged, not_run
from plots.verdicts.evidence import Evidence, evidence_of
from prl.statistics import Estimate

_NATIVE = "program-pool-4"


def _subject(label: str, cell: str, verdict: Verdict = NO_FIGURE) -> Subject:
    serial = "wait-serial" if cell.startswith("wait") else "serial"
    return Subject(label, f"reinforce.program-{cell}", f"reinforce.program-{serial}", verdict)


def _their_speedup(experiment: Experiment, documents: Documents) -> float:
    return float(documents.row(experiment.id, "parallel, 4 processes")["speedup"])


def _native_verdict(documents: Documents, records: RecordSet, judge: Callable[[Estimate], Verdict]) -> Verdict:
    runs, speedup = Reinforce(records), _subject("", "pool-4").speedup(records)
    if speedup is None:
        return not_run(runs.why_missing("program-serial" if runs.runs(_NATIVE) else _NATIVE))
    if runs.oversubscribed(_NATIVE):
        return OVERSUBSCRIBED
    # Without a step cost, the short early epochs mostly time the pool's overhead.
    if short := short_of(runs, _NATIVE, documents):
        return not_judged(short.reason)
    return judge(speedup)


def _verdict(experiment: Experiment, documents: Documents, records: RecordSet) -> Verdict:
    figure, tolerance = _their_speedup(experiment, documents), experiment.parameters["tolerance"]
    return _native_verdict(documents, records, partial(judge_figure, figure=figure, tolerance=tolerance))


def judge_pool(
    documents: Documents, records: RecordSet, judge: Callable[[Estimate], Verdict]
) -> tuple[Verdict, str, list[Evidence]]:
    """The deciding verdict on the speedup of four processes, its regime, and the speedups in both regimes."""
    native, blocking = (_subject("", cell).speedup(records) for cell in ("pool-4", "wait-pool-4"))
    of_blocking = judge(blocking) if blocking else not_run(Reinforce(records).why_missing("program-wait-pool-4"))
    what = "the repaired listing: speedup of 4 processes that sample"
    evidence = [
        evidence_of(REGIME_NAMES["as_is"], what, native, _native_verdict(documents, records, judge)),
        evidence_of(REGIME_NAMES["wait"], what, blocking, of_blocking),
    ]
    verdicts = {row.where: row.verdict for row in evidence}
    where, verdict = decide(verdicts, verdicts)
    return verdict, where, evidence


def program_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    subjects = [
        _subject("serial", "serial"),
        _subject("pool", "pool-2"),
        _subject("pool", "pool-4", _verdict(experiment, documents, records)),
        _subject("serial", "wait-serial"),
        _subject("pool", "wait-pool-4", not_judged("emulated")),
    ]
    return subject_table("D0.program", "The survey's listing, repaired; a round is an epoch", records, subjects)


def program_figure(experiment: Experiment, documents: Documents, records: RecordSet) -> Row:
    speedup, theirs = _subject("", "pool-4").speedup(records), number(_their_speedup(experiment, documents))
    verdict, what = _verdict(experiment, documents, records), "speedup, the document's design, pool, W = 4"
    return summary_row(experiment.id, what, theirs, estimate_cells(speedup), verdict, REGIME_NAMES["as_is"])
