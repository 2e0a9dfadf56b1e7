"""What more environments, larger batches and stale policies do to learning, and how many workers are worth it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from prl.study.documents import Documents
from prl.study.planning.study import Study
from plots.pages.standard.groups import load_warning
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat
from plots.learning_at_scale import figures, tables
from plots.learning_at_scale.answer import answers
from plots.learning_at_scale.critical_batch import critical_batches
from plots.learning_at_scale.results import Results
from plots.whole_training.tuned_serial import tuning_sentence
from prl.statistics import Estimate


def derived_estimates(study: Study, records: RecordSet) -> Iterable[Estimate]:
    return critical_batches(Results(study, records)).values()


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> Iterator[Block]:
    results = Results(study, records)
    if not any(map(results.settings, results.labels)):
        yield Caveat("This study was not run for these records.")
        return
    critical = critical_batches(results)
    yield Answer(answers(results, critical))
    if tuning := tuning_sentence(records):
        yield Caveat(tuning)
    if warning := load_warning(records, (cell.name for cell in study.cells)):
        yield Caveat(f"**{warning}**")
    for draw in (figures.seconds_figure, figures.rounds_figure, figures.equal_batch_figure, figures.lag_figure):
        yield from draw(results)
    yield from tables.all_tables(results, critical)
