"""REINFORCE with the settings of the techniques survey (D0)."""

from __future__ import annotations

from experiments.documents import Documents
from experiments.study import Study
from plots.blocks import Block
from plots.evidence import Judged
from plots.records import RecordSet
from plots.reinforce_claims import judge_reinforce_claims
from plots.reinforce_section import reinforce_section
from plots.studies import Stated


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    experiment = study.experiment("D0.reinforce")
    return [stated(experiment), *reinforce_section(experiment, documents, records)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_reinforce_claims(study.by_id, documents, records)
