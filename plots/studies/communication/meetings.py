"""What rarer meetings of the parameters do to learning, beside what they save."""

from __future__ import annotations

import numpy as np
from matplotlib import pyplot as plt

from experiments.criteria.definitions import Experiment
from plots.records import Record
from plots.render.blocks import Figure, Row, Table
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, VERMILION, style, svg_bytes
from plots.render.formats import NOTHING, censored, censored_interval, number, size
from plots.verdicts.rules import Rules
from plots.studies.ppo.timing import ALL_PURPOSES, per_round

_COLOURS = (BLACK, BLUE, GREEN, ORANGE, VERMILION)
_POINTS = 60


def _sent_a_step(record: Record) -> float:
    """Bytes by worker 0."""
    steps = float(record["counts"]["environment_steps"]) / float(record["counts"]["rounds"])
    return sum(per_round(record, purpose, "bytes") for purpose in ALL_PURPOSES) / steps


def meetings_table(experiment: Experiment, rules: Rules) -> Table:
    parameters, rows = experiment.parameters, []
    passed = ("held 475", "steps", "95 % interval", "sent until then")
    columns = ("synchronisation", *passed, "final return", "end solved", "seeds")
    for row in parameters["rows"]:
        if why := rules.why_not([row["cell"]]):
            rows.append(Row((row["label"], *[NOTHING] * (len(columns) - 2), str(why)), measured=False))
            continue
        passage = rules.passage(row["cell"], parameters["threshold_return"])
        sent = passage.steps.value * rules.estimate(row["cell"], _sent_a_step).value
        figures = (
            f"{passage.reached}/{passage.n}",
            censored(passage.steps.value, passage.steps_budget),
            censored_interval(passage.steps, passage.steps_budget),
            size(sent) if np.isfinite(sent) else NOTHING,
            number(rules.final(row["cell"]).value),
            f"{passage.held}/{passage.n}",
            str(passage.n),
        )
        rows.append(Row((row["label"], *figures)))
    title = "PPO on CartPole-v1 with 2 workers, until a mean return of 475: medians over seeds"
    return Table("communication.meetings", title, columns, tuple(rows), frozenset(range(1, len(columns))))


def meetings_figure(experiment: Experiment, rules: Rules) -> Figure | None:
    parameters = experiment.parameters
    rows = [(row, colour) for row, colour in zip(parameters["rows"], _COLOURS, strict=True) if rules.seeds(row["cell"])]
    if not rows:
        return None
    name = "communication-meetings"
    with style(name):
        drawing, (learning, passages) = plt.subplots(1, 2, figsize=(10.2, 3.6), gridspec_kw={"wspace": 0.06})
        for at, (row, colour) in enumerate(rows):
            curve = rules.curve(row["cell"], "steps", _POINTS)
            learning.plot(curve.steps / 1e3, curve.value, color=colour, linewidth=1.6)
            steps = [rules.steps_to(run, parameters["threshold_return"]) / 1e3 for run in rules.seeds(row["cell"])]
            passage, height = rules.passage(row["cell"], parameters["threshold_return"]), float(len(rows) - at)
            interval = [min(bound, passage.steps_budget) / 1e3 for bound in (passage.steps.low, passage.steps.high)]
            passages.plot(interval, [height] * 2, color=colour, linewidth=2)
            passages.plot(passage.steps.value / 1e3, height, "D", color=colour, markersize=5.5)
            passages.plot(steps, [height - 0.22] * len(steps), "o", color=colour, markersize=3, alpha=0.5)
        learning.axhline(parameters["threshold_return"], color=GREY, linewidth=1, linestyle=(0, (4, 3)))
        learning.set_ylim(0, 520)
        learning.set_ylabel("mean return of an evaluation")
        learning.set_title("return")
        passages.set_yticks([float(len(rows) - at) for at in range(len(rows))], [row["label"] for row, _ in rows])
        passages.yaxis.tick_right()
        passages.spines["left"].set_visible(False)
        passages.tick_params(axis="y", length=0)
        passages.set_ylim(0.4, len(rows) + 0.5)
        passages.grid(axis="y", visible=False)
        passages.set_title(f"holds {parameters['threshold_return']:.0f}")
        for axes in (learning, passages):
            axes.set_xlim(left=0)
            axes.set_xlabel("environment steps (thousands)")
        return Figure(
            name,
            svg_bytes(drawing),
            "PPO on CartPole-v1 by how often two workers' parameters meet. On the left interquartile means over seeds, 475 dashed; "
            "on the right when it is first held: median (diamond), 95 % interval and each seed (dots).",
            "Return over environment steps, and the steps to 475, for each number of rounds between synchronisations.",
        )
