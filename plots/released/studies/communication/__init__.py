"""The tables of less communication as functions, and the codecs' predicted times in words."""

from __future__ import annotations

from functools import partial

from experiments.criteria.definitions import Experiment
from plots.records import RecordSet
from plots.released.studies import declared_table
from plots.render.blocks import Block, Bullets, Paragraph
from plots.render.formats import milliseconds
from plots.studies.communication.crossover import GIGABIT, Costs, update_seconds
from plots.studies.communication.crossover import Cost as Cost
from plots.studies.communication.crossover import crossover_bytes_per_second as crossover_bytes_per_second
from plots.verdicts.rules import Rules, final_return

moved_table = partial(declared_table, "communication", "communication.moved")
learned_table = partial(declared_table, "communication", "communication.learned")


def crossover_words(experiment: Experiment, records: RecordSet) -> list[Block]:
    costs, parameters = Costs(records), experiment.parameters
    if costs.why_not():
        return []
    floats = parameters["figure_floats"]
    times = []
    for row in parameters["codecs"]:
        returns = Rules(records, "communication").values(row.get("learned", ""), final_return)
        if 2 * sum(value >= parameters["threshold_return"] for value in returns) > len(returns):
            seconds = update_seconds(4 * floats, costs.typical(row["codec"], floats), parameters["workers"], GIGABIT)
            times.append(f"{row['label']}: {milliseconds(seconds)} ms")
    text = f"Most seeds learned with these codecs. An exchange of {floats:,} floats at 1 Gb/s is predicted to take:"
    return [Paragraph(text), Bullets(tuple(times))]
