"""The table of codecs over a link as a function."""

from functools import partial

from plots.released.studies import declared_table

codecs_table = partial(declared_table, "hosts", "D4.hosts_codecs")
