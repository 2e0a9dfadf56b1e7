"""Single tables of the PPO report, each with the verdict as its last column."""

from plots.render.blocks import Table
from plots.studies.ppo import report_tables
from plots.verdicts.material import Material

Columns = list[tuple[str, list[str]]]


def speedup_table(material: Material) -> Table:
    answered = report_tables.speeds(material.experiments, material.documents, material.records, "speed")
    return answered.table.without("reason")


def convergence_table(material: Material) -> Table:
    answered = report_tables.convergence(material.experiments, material.documents, material.records)
    return answered.table.without("reason")


def communication_table(material: Material) -> Table:
    answered = report_tables.communication(material.experiments, material.documents, material.records)
    return answered.table.without("reason")


def headline_tables(material: Material) -> list[Table]:
    return [speedup_table(material), convergence_table(material), communication_table(material)]
