"""Helpers of the standard page that the studies' modules imported in earlier releases."""

from plots.released.studies import judge as judge
from plots.render.blocks import Block, Details, Table


def released_tables(*repeated: Table) -> Block:
    return Details("These results in the layout of earlier releases", repeated)
