"""Whether each algorithm learns, and the claims about A3C, IMPALA, Ape-X and DQN."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.records import RecordSet
from plots.render.blocks import Block
from plots.studies import Stated
from plots.studies.rules.claims import judge_rule_claims
from plots.studies.rules.section import rule_blocks
from plots.verdicts.evidence import Judged


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    _title, *section = rule_blocks(study.by_id, records, stated)
    return section


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_rule_claims(study.by_id, documents, records)
