"""Tabular Q-learning, where Q* is known exactly."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.figures.interval_figure import interval_figure, labelled_estimates
from plots.records import RecordSet
from plots.render.blocks import Block
from plots.studies import Stated
from plots.studies.tabular.claims import judge_tabular_claims
from plots.studies.tabular.tables import speed_table, tabular_tables
from plots.verdicts.evidence import Judged


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    speedups = labelled_estimates(speed_table(records))
    figure = interval_figure("tabular-speedup", "speedup in updates/s over the serial code", speedups, mark=1)
    return [*figure, *tabular_tables(records)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_tabular_claims(study.by_id, documents, records)
