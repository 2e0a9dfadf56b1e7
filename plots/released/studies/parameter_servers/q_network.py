"""Builds the section on parameter servers that train a Q network."""

from plots.released.studies.parameter_servers.tables import table_of
from plots.render.blocks import Block, Heading
from plots.studies.parameter_servers import q_network_evidence
from plots.studies.parameter_servers.quantities import drawdown as drawdown
from plots.studies.parameter_servers.tables import gain_table
from plots.verdicts.rules import Rules


def q_network_words(rules: Rules, comparisons: list[str]) -> str:
    """A sentence for each ratio that the records give."""
    return " ".join(
        f"{row.where}: {row.what} is {row.figure}." for row in q_network_evidence(rules, comparisons) if row.n
    )


def q_network_blocks(rules: Rules) -> list[Block]:
    gains = gain_table(rules, "dqn_gain", "D2.q_network")
    return [Heading(3, "The two methods with a Q network"), table_of("D2.q_network", rules), gains]
