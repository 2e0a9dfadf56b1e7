"""The speedups between two hosts as a class and a function."""

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from plots.records import Record, RecordSet
from plots.released.studies import declared_table
from plots.render.blocks import Table
from plots.studies.hosts import scaling_figure as scaling_figure
from plots.studies.hosts import scaling_rows
from plots.verdicts.rules import Rules
from prl.statistics import Estimate


class Scaling:
    def __init__(self, records: RecordSet):
        self.rules = Rules(records, "hosts")

    def over(self, link: str, workers: int) -> tuple[list[Record], Estimate | None]:
        """The launches and their speedup over the serial code. The link "here" stands for one machine."""
        cell = f"scaling-{workers}-{link}"
        return self.rules.seeds(cell), self.rules.estimates.of("hosts.speedup", cell)


def scaling_table(experiment: Experiment, documents: Documents, records: RecordSet) -> Table:
    rows = scaling_rows(Rules(records, "hosts"), experiment.parameters, documents)
    return declared_table("hosts", "D4.hosts_scaling", None, records, rows)
