"""The first page's section on real workloads: whole trainings, or the first rounds where records have no others."""

from __future__ import annotations

import math

from plots.mode_tables import setting_sentence
from plots.pages.fastest_figure import fastest_figure
from plots.records import RecordSet
from plots.render.blocks import Block, Details, Paragraph, Row, Table
from plots.render.formats import NOTHING, number, percent, with_interval
from plots.render.text import Link
from plots.studies.whole_training import CHOICE_EXPLAINED, COLUMNS_EXPLAINED, figure_of, level_of, seeds_held
from plots.studies.whole_training.rankings import Ranking, headline_rankings
from plots.studies.workers.what_pays import fastest_table

_STRAGGLERS = (
    "The straggler rows imitate a slow machine: one of four workers takes eight times as long for each step. A pair is "
    "one timing of the mode and one of its baseline."
)
_COLUMNS = (
    "environment",
    "serial time to target, s",
    "parallel mode",
    "time to target, s",
    "speedup of the whole training",
    "steady speedup",
    "start-up, s",
    "seeds that held the target",
)


def _time_to_target(records: RecordSet, cell: str) -> str:
    seconds = level_of(records, "wall_seconds_to_target", cell)
    return number(seconds, 2) if math.isfinite(seconds) else "not held"


def _row(records: RecordSet, ranking: Ranking, cell: str) -> Row:
    cells = (
        ranking.workload,
        _time_to_target(records, ranking.baseline),
        Link(ranking.labels[cell], f"studies/{ranking.study}"),
        _time_to_target(records, cell),
        with_interval(ranking.speedups[cell]),
        figure_of(records, "steady_speedup", cell),
        number(level_of(records, "start_up_seconds", cell), 2),
        seeds_held(records, cell),
    )
    return Row(cells, strong=cell in ranking.fastest)


def headline_table(records: RecordSet) -> Table:
    """The fastest modes of each whole training. Records without whole trainings get the table `real`."""
    rankings = headline_rankings(records)
    if not rankings[0].whole_training:
        return fastest_table(records)
    rows = []
    for ranking in rankings:
        if ranking.speedups:
            rows += [_row(records, ranking, cell) for cell in ranking.fastest or [ranking.chosen]]
        else:
            rows.append(Row((ranking.workload, "not run", *[NOTHING] * 6), measured=False))
    title = "The fastest modes for a whole PPO training, with 95 % intervals"
    return Table("whole_training", title, _COLUMNS, tuple(rows), frozenset({1, 3, 4, 5, 6, 7}), frozenset({4, 5}))


def workload_blocks(records: RecordSet) -> list[Block]:
    rankings = headline_rankings(records)
    blocks: list[Block] = [*filter(None, [fastest_figure(records)]), headline_table(records)]
    if not rankings[0].whole_training:
        text = "These records have no whole trainings. The PPO rows time the first rounds, without start-up."
        return [*blocks, Paragraph(f"{text} {_STRAGGLERS} {CHOICE_EXPLAINED}")]
    baselines = [ranking.baseline for ranking in rankings if ranking.speedups]
    settings = " ".join(setting_sentence(records, serial) for serial in baselines)
    evaluation = max(level_of(records, "evaluation_share", serial) for serial in baselines)
    return [
        *blocks,
        Paragraph(f"{COLUMNS_EXPLAINED} {CHOICE_EXPLAINED}"),
        Paragraph(f"{settings} Evaluation takes up to {percent(evaluation)} of a typical serial run."),
        Details("The simplest modes, and modes for a slow worker", (fastest_table(records), Paragraph(_STRAGGLERS))),
    ]
