"""REINFORCE with the settings of the techniques survey (D0)."""

from __future__ import annotations

from prl.study.definitions import Experiment
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Row
from plots.reinforce.claims import judge_reinforce_claims
from plots.reinforce.figures import curve_figure, pool_figure
from plots.reinforce.program import program_figure, program_table
from plots.reinforce.survey_table import document_tables as document_tables
from plots.reinforce.survey_table import returns_sentence
from plots.reinforce.tables import reinforce_summary_rows, reinforce_tables
from plots.verdicts.evidence import Judged


def result_blocks(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Block]:
    """The study's answer, tables and figures; empty without its runs."""
    if not records.plan.get("reinforce") or not any(name.startswith("reinforce.") for name in records.runs):
        return []
    (survey,) = document_tables({experiment.id: experiment}, documents, records)
    return [
        Answer((survey.answer, f"{returns_sentence(experiment, documents, records)} {survey.limit}".strip())),
        *reinforce_tables(experiment, documents, records),
        program_table(experiment, documents, records),
        *filter(None, [curve_figure(documents, records), pool_figure(experiment, documents, records)]),
    ]


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    return result_blocks(study.experiment("D0.reinforce"), documents, records)


def document_figures(experiments: dict[str, Experiment], documents: Documents, records: RecordSet) -> list[Row]:
    experiment = experiments["D0.reinforce"]
    return [*reinforce_summary_rows(experiment, documents, records), program_figure(experiment, documents, records)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return judge_reinforce_claims(study.by_id, documents, records)
