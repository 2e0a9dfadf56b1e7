"""Whether each algorithm learns, and the claims about A3C, IMPALA, Ape-X and DQN."""

from __future__ import annotations

from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.records import RecordSet
from plots.render.blocks import Figure
from plots.rules.claims import judge_rule_claims
from plots.rules.figures import all_figures
from plots.verdicts.evidence import Judged


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Figure | None]:
    return all_figures(study.by_id, records)


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_rule_claims(study.by_id, documents, records)
