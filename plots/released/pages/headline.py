"""Single tables of the PPO report."""

from plots.render.blocks import Table
from plots.studies.ppo import report_tables
from plots.verdicts.material import Material

Columns = list[tuple[str, list[str]]]


def speedup_table(material: Material) -> Table:
    return report_tables.speeds(material.experiments, material.documents, material.records, "speed").table


def convergence_table(material: Material) -> Table:
    return report_tables.convergence(material.experiments, material.documents, material.records).table


def communication_table(material: Material) -> Table:
    return report_tables.communication(material.experiments, material.documents, material.records).table


def headline_tables(material: Material) -> list[Table]:
    return [speedup_table(material), convergence_table(material), communication_table(material)]
