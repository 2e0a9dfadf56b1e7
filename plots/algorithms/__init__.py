"""Every algorithm's whole training in every exact mode: the answer, the picture and the three tables."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from prl.study.documents import Documents
from prl.study.planning.quick import ALGORITHMS_STUDY
from prl.study.planning.study import Study, studies_of_plan
from plots.pages.standard import copies, whole_runs
from plots.pages.standard.groups import load_warning
from plots.pages.standard.notes import listed
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Caveat, Heading, Paragraph, Table
from plots.render.formats import percent
from plots import Stated
from plots.algorithms import figures, tables
from plots.algorithms.trainings import ROLLOUT_MODES, Training, trainings_of


def _range_sentence(subject: str, trainings: Sequence[Training], modes: Sequence[str]) -> Iterator[str]:
    """Names the smallest and the largest speedup of these modes, with their algorithms' shares of collecting."""
    ends = []
    for training in trainings:
        where = f"{training.algorithm}, which collects for {percent(training.collecting_share)} of its time"
        ends += [(speedup, where) for mode in modes if (speedup := training.speedup(mode))]
    if len(ends) > 1:
        least, most = (f"{speedup:.2f} ({where})" for speedup, where in (min(ends), max(ends)))
        yield f"{subject} from {least} to {most}."


def _sentences(trainings: Sequence[Training]) -> Iterator[str]:
    yield from _range_sentence("The speedups of threads, processes and MPI ranged", trainings, ROLLOUT_MODES)
    yield from _range_sentence("Those of `--workers auto` ranged", trainings, ["auto"])
    compared = [training for training in trainings if len(training.rows.keys() - {"gpu"}) > 1]
    same = sum(len(training.digests) == 1 for training in compared)
    yield f"In {same} of {len(compared)} trainings, all timed CPU modes ended with bitwise the same weights."


def _caveats(trainings: Sequence[Training], absent: Sequence[str], records: RecordSet) -> Iterator[str]:
    if absent:
        yield f"These algorithms have no serial run here, and so no row: {listed(absent)}."
    if missed := [training.algorithm for training in trainings if not training.holds_target]:
        yield f"**These trainings missed their targets,** so their whole runs are compared: {listed(missed)}."
    cells = [cell for training in trainings for cell in training.group.cells]
    if lacking := [cell.name for cell in cells if not cell.runs and cell.name in _planned(records)]:
        yield f"These configurations have no result: {listed([f'`{name}`' for name in lacking])}."
    if any(cell.oversubscribed for cell in cells):
        yield "**Some rows have more workers than cores,** so they say nothing about scaling."
    if warning := load_warning(records, (cell.name for cell in cells)):
        yield warning


def _planned(records: RecordSet) -> set[str]:
    return {run["cell"] for run in records.plan["runs"]}


def _worker_counts(trainings: Sequence[Training]) -> list[int]:
    rows = [cell for training in trainings for mode, cell in training.rows.items() if mode in ROLLOUT_MODES]
    return sorted({cell.workers for cell in rows})


def _workers_text(trainings: Sequence[Training]) -> str:
    return f"{' or '.join(map(str, _worker_counts(trainings))) or 'no'} workers"


def readme_tables(records: RecordSet) -> dict[str, Table]:
    trainings, _ = trainings_of(studies_of_plan(records.plan)[ALGORITHMS_STUDY], records)
    workers = f"{_workers_text(trainings)} on {records.usable_cores} cores"
    return {ALGORITHMS_STUDY: tables.speedup_table(trainings, workers)}


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    trainings, absent = trainings_of(study, records)
    if not any(training.group.study == study.name for training in trainings):
        return []
    gains = [gain.value for training in trainings if (gain := copies.gain(training.group))]
    made: list[Block] = [
        Answer(tuple(_sentences(trainings))),
        *map(Caveat, _caveats(trainings, absent, records)),
        figures.speedup_figure(trainings, _worker_counts(trainings), gains[0] if gains else None),
        tables.speedup_table(trainings, f"{_workers_text(trainings)} on {records.usable_cores} cores"),
        tables.convergence_table(trainings, records),
        figures.curves_figure(trainings),
        tables.communication_table(trainings, records),
    ]
    for training in trainings:
        made.append(Heading(3, f"The seconds and the command of {training.algorithm}"))
        made += whole_runs.folded_blocks(training.group, f"{study.name}.{training.group.name}.runs")
        made += map(Paragraph, whole_runs.digest_sentences(training.group))
    return made
