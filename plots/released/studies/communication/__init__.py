"""Functions that build the tables of the study `communication`, and sentences on the codecs' predicted times."""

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
    learned = {}
    for row in parameters["codecs"]:
        returns = Rules(records, "communication").values(row.get("learned", ""), final_return)
        if 2 * sum(value >= parameters["threshold_return"] for value in returns) > len(returns):
            learned[row["label"]] = costs.typical(row["codec"], floats)

    def seconds(gigabits: float, label: str) -> float:
        return update_seconds(4 * floats, learned[label], parameters["workers"], gigabits * GIGABIT)

    findings = ""
    for gigabits in (0.1, 1, 10, 100) if learned else ():
        shortest = min(learned, key=partial(seconds, gigabits))
        findings += f"At {gigabits:g} Gb/s, {shortest} has the shortest predicted time of the codecs below. "
    times = [f"{label}: {milliseconds(seconds(1, label))} ms" for label in learned]
    text = f"Most seeds learned with these codecs. An exchange of {floats:,} floats at 1 Gb/s is predicted to take:"
    return [Paragraph(findings + text), Bullets(tuple(times))]
