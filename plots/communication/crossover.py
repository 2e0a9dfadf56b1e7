"""The model of an exchange of gradients, which predicts the bandwidth below which a codec saves time."""

from __future__ import annotations

from dataclasses import dataclass, replace

import numpy as np

from prl.study.definitions import Experiment
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import BLACK, OTHER_COLOURS
from prl.report.records import RecordSet
from plots.render.blocks import Figure, Row, Table
from plots.render.formats import NOTHING, interval, number, size, whole
from plots.verdicts import Verdict
from plots.verdicts.rules import Rules

GIGABIT = 1.25e8  # in bytes


@dataclass(frozen=True)
class Cost:
    """The seconds and bytes that a codec needs for one worker's gradient of a given length."""

    encode_seconds: float
    decode_seconds: float
    encoded_bytes: float
    decoded_once: bool = False  # PowerSGD decodes only the sum, and other codecs decode every worker's gradient

    def computing_seconds(self, workers: int) -> float:
        return self.encode_seconds + (1 if self.decoded_once else workers) * self.decode_seconds


def update_seconds(plain_bytes: float, cost: Cost | None, workers: int, bytes_per_second: float) -> float:
    """What an update's exchange takes on a link of that bandwidth: 2 S (P - 1) / P / B, or encode + S_c (P - 1) / B +
    P decode."""
    if cost is None:
        return 2 * plain_bytes * (workers - 1) / workers / bytes_per_second
    return cost.computing_seconds(workers) + cost.encoded_bytes * (workers - 1) / bytes_per_second


def crossover_bytes_per_second(plain_bytes: float, cost: Cost, workers: int) -> float:
    """The bandwidth below which the codec is the faster one; 0 if it never is."""
    saved = 2 * plain_bytes * (workers - 1) / workers - cost.encoded_bytes * (workers - 1)
    return max(0.0, saved / cost.computing_seconds(workers))


class Costs:
    """The measured costs of the codecs in each run of their benchmark."""

    def __init__(self, records: RecordSet):
        self._rules = Rules(records, "communication")

    def why_not(self) -> Verdict | None:
        return self._rules.why_not(["costs-measured"])

    def of(self, codec: str, floats: int) -> list[Cost]:
        once = codec.startswith("power-sgd")
        records = self._rules.seeds("costs-measured")
        return [Cost(**record["codecs"][codec][str(floats)], decoded_once=once) for record in records]

    def typical(self, codec: str, floats: int) -> Cost:
        """Returns a codec's median cost over the runs."""
        costs = self.of(codec, floats)
        encode, decode = (
            float(np.median([getattr(c, key) for c in costs])) for key in ("encode_seconds", "decode_seconds")
        )
        return Cost(encode, decode, costs[0].encoded_bytes, costs[0].decoded_once)


def crossover_table(experiment: Experiment, records: RecordSet) -> Table:
    costs, parameters = Costs(records), experiment.parameters
    estimates = Rules(records, "communication").estimates
    columns = (
        "codec",
        "floats",
        "bytes",
        "smaller by",
        "encode, us",
        "decode, us",
        "wins below, Gb/s",
        "95 % interval",
    )
    rows = []
    for row in parameters["codecs"]:
        if why := costs.why_not():
            rows.append(Row((row["label"], *[NOTHING] * (len(columns) - 1), why), measured=False))
            continue
        for floats in parameters["floats"]:
            launches = costs.of(row["codec"], floats)
            rates = [crossover_bytes_per_second(4 * floats, cost, parameters["workers"]) / GIGABIT for cost in launches]
            name = f"communication.crossover.{row['codec'].replace(':', '-')}.{floats}"
            rate = estimates.derived(name, estimates.method.estimate(rates), ["costs-measured"], timed=True)
            rate = replace(rate, basis="projected")
            cost = costs.typical(row["codec"], floats)
            sizes = (whole(floats), size(cost.encoded_bytes), number(4 * floats / cost.encoded_bytes))
            seconds = (number(1e6 * cost.encode_seconds), number(1e6 * cost.decode_seconds))
            rows.append(Row((row["label"], *sizes, *seconds, number(rate.value), interval(rate))))
    title = "The predicted bandwidth below which a codec is faster than the uncompressed all-reduce"
    headings = (*columns, "verdict") if costs.why_not() else columns
    return Table("communication.crossover", title, headings, tuple(rows), frozenset(range(1, len(columns))))


def bandwidth_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    costs, parameters = Costs(records), experiment.parameters
    if costs.why_not():
        return None
    floats, workers = parameters["figure_floats"], parameters["workers"]
    gigabits = np.geomspace(1e-3, 100, 101)
    codecs = {"uncompressed": None} | {
        row["label"]: costs.typical(row["codec"], floats) for row in parameters["codecs"]
    }
    lines = []
    for (label, cost), colour in zip(codecs.items(), (BLACK, *OTHER_COLOURS), strict=True):
        times = [1e3 * update_seconds(4 * floats, cost, workers, rate * GIGABIT) for rate in gigabits]
        lines.append(Line(label, colour, gigabits, times))
    across, up = "bandwidth of the link each way, Gb/s", "predicted time of an exchange, ms"
    panel = Panel(lines, xlabel=across, xscale="log", ylabel=up, yscale="log")
    caption = f"Prediction for {workers} workers and {floats:,} floats, without latency or intervals. "
    caption += "A codec saves time where its line lies below the black one, whether or not PPO learns with it."
    return lines_figure("communication-bandwidth", "", [panel], caption, "Predicted time by bandwidth and codec.")
