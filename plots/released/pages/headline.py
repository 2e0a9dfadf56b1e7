"""Single tables of the PPO document, each with the verdict as its last column."""

from collections.abc import Callable
from functools import partial

from plots.render.blocks import Table
from plots.studies.ppo import report_tables
from plots.tables.document_table import Answered
from plots.verdicts.material import Material

Columns = list[tuple[str, list[str]]]


def _table(answered: Callable[..., Answered], material: Material) -> Table:
    return answered(material.experiments, material.documents, material.records).table.without("reason")


speedup_table = partial(_table, partial(report_tables.speeds, name="speed"))
convergence_table = partial(_table, report_tables.convergence)
communication_table = partial(_table, report_tables.communication)


def headline_tables(material: Material) -> list[Table]:
    return [speedup_table(material), convergence_table(material), communication_table(material)]
