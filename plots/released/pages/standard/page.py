"""What the module of a study took from the standard page."""

from plots.released.studies import judge as judge
from plots.render.blocks import Block, Details, Table


def released_tables(*repeated: Table) -> Block:
    return Details("These results in the layout of earlier releases", repeated)
