"""Tabular Q-learning, where Q* is known exactly."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.evidence import Judged
from plots.records import RecordSet
from plots.render.blocks import Block, Paragraph
from plots.studies import Stated
from plots.studies.tabular.claims import judge_tabular_claims
from plots.studies.tabular.tables import tabular_tables


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    return [Paragraph("Q* of these tables is known, so learning is measured as an error."), *tabular_tables(records)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_tabular_claims(study.by_id, documents, records)
