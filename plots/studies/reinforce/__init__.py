"""REINFORCE with the settings of the techniques survey (D0)."""

from __future__ import annotations

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.records import RecordSet
from plots.render.blocks import Block
from plots.studies import Stated
from plots.studies.reinforce.claims import judge_reinforce_claims
from plots.studies.reinforce.section import reinforce_section
from plots.verdicts.evidence import Judged


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    experiment = study.experiment("D0.reinforce")
    return [stated(experiment), *reinforce_section(experiment, documents, records)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_reinforce_claims(study.by_id, documents, records)
