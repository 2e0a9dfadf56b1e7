"""The table of codecs over a link as a function."""

from experiments.criteria.definitions import Experiment
from plots.records import RecordSet
from plots.released.studies import declared_tables
from plots.render.blocks import Table


def codecs_table(experiment: Experiment, records: RecordSet) -> Table:
    return declared_tables("hosts", "D4.hosts_codecs", records, experiment)[0]
