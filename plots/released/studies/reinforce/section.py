"""The results of REINFORCE for a caller's own experiment."""

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.records import RecordSet
from plots.render.blocks import Table
from plots.studies.reinforce import result_blocks
from plots.studies.reinforce.survey_table import returns_sentence

returns_text = returns_sentence
reinforce_section = result_blocks


def reinforce_terminal_tables(experiment: Experiment, documents: Documents, records: RecordSet) -> list[Table]:
    return [block for block in result_blocks(experiment, documents, records) if isinstance(block, Table)][:3]
