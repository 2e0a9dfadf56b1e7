"""What worker 0 sends and spends in a round, and the bandwidth below which a codec saves time.

Between two workers on a link of B bytes/s, a gradient of S bytes takes S / B seconds. Encoded into S_c bytes, it takes
encode + S_c / B + 2 decode, or one decode if the codec sums the encoded gradients.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import cycle, product

import numpy as np

from prl.records import Record, held_from
from prl.report.estimates.measured import Measured
from prl.report.estimates.pairing import typical_timing
from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import BLACK, OTHER_COLOURS
from prl.report.numbers import size
from prl.report.results import StudyResults
from prl.report.tables import Cell, Row, Table
from prl.study.kinds import BYTES, SECONDS, TIME_SHARE, measures
from prl.study.quantities import TRAFFIC_KINDS

GIGABIT = 1.25e8  # in bytes
_FLOAT_BYTES = 4
_COSTS = "costs-measured"


def _per_round(record: Record, key: str) -> float:
    return float(sum(record["communication"][kind][key] / record["counts"]["rounds"] for kind in TRAFFIC_KINDS))


@measures(SECONDS)
def moving_seconds(record: Record) -> float:
    """A round's transfers, with encoding and decoding, but without the wait for other workers."""
    return _per_round(record, "transfer_seconds")


@measures(TIME_SHARE)
def moving_share(record: Record) -> float:
    seconds = sum(entry["total"] for entry in record["seconds"]["rounds"])
    return float(moving_seconds(record) * record["counts"]["rounds"] / seconds)


@measures(SECONDS)
def waiting_seconds(record: Record) -> float:
    return _per_round(record, "waiting_seconds")


@measures(SECONDS)
def overhead_seconds(record: Record) -> float:
    return moving_seconds(record) + waiting_seconds(record)


@measures(BYTES)
def moved_bytes(record: Record) -> float:
    return _per_round(record, "bytes")


@measures(replace(BYTES, from_returns=True))
def bytes_to_target(record: Record, target: float, in_a_row: int) -> float:
    share_of_run = held_from(record, target, in_a_row, "steps") / record["counts"]["environment_steps"]
    return float(share_of_run * record["counts"]["rounds"] * moved_bytes(record))


@dataclass(frozen=True)
class Cost:
    """What a codec needs for one worker's gradient."""

    encode_seconds: float
    decode_seconds: float
    encoded_bytes: float
    decodings: float

    def computing_seconds(self) -> float:
        return self.encode_seconds + self.decodings * self.decode_seconds


def median_cost(runs: Sequence[Record], codec: str, floats: int) -> Cost:
    # Where a stored record has no decodings, its program summed only PowerSGD's factors.
    unstated = {"decodings": 1 if codec.startswith("power-sgd") else 2}
    costs = [unstated | run["codecs"][codec][str(floats)] for run in runs]
    return Cost(**{key: float(np.median([cost[key] for cost in costs])) for key in costs[0]})


def exchange_model_seconds(floats: int, cost: Cost | None, bytes_per_second: float) -> float:
    """Without a `cost`, the gradient is not encoded."""
    if cost is None:
        return _FLOAT_BYTES * floats / bytes_per_second
    return cost.encoded_bytes / bytes_per_second + cost.computing_seconds()


def crossover_bytes_per_second(floats: int, cost: Cost) -> float:
    """The bandwidth below which the codec saves time, or 0 if it never does."""
    saved = _FLOAT_BYTES * floats - cost.encoded_bytes
    return max(0.0, saved / cost.computing_seconds())


def _codecs_and_lengths(study: StudyResults) -> list[tuple[str, int]]:
    return list(product(study.parameters["codecs"], study.parameters["floats"])) if study.runs(_COSTS) else []


def crossovers(study: StudyResults) -> Iterator[Measured]:
    """The bandwidth at which each codec breaks even, in Gb/s."""
    for codec, floats in _codecs_and_lengths(study):
        costs = [median_cost([run], codec, floats) for run in study.runs(_COSTS)]
        rates = [crossover_bytes_per_second(floats, cost) / GIGABIT for cost in costs]
        name = f"crossover.{codec.replace(':', '-')}.{floats}"
        yield replace(study.derived(name, typical_timing(rates), [_COSTS], timed=True), basis="projected")


def crossover_table(study: StudyResults) -> Table:
    rows = []
    for (codec, floats), rate in zip(_codecs_and_lengths(study), crossovers(study), strict=True):
        cost = median_cost(study.runs(_COSTS), codec, floats)
        sizes: list[Cell] = [floats, size(cost.encoded_bytes), _FLOAT_BYTES * floats / cost.encoded_bytes]
        microseconds = [1e6 * cost.encode_seconds, 1e6 * cost.decode_seconds]
        rows.append(Row([study.parameters["codecs"][codec], *sizes, *microseconds, rate]))
    columns = ["codec", "floats", "encoded size", "compression ratio", "encoding, us", "decoding, us"]
    return Table("", [*columns, "saves time below, Gb/s"], rows)


def bandwidth_figure(study: StudyResults, floats: int) -> Canvas | None:
    runs = study.runs(_COSTS)
    if not runs:
        return None
    costs: dict[str, Cost | None] = {"uncompressed": None}
    costs |= {label: median_cost(runs, codec, floats) for codec, label in study.parameters["codecs"].items()}
    gigabits = np.geomspace(1e-3, 100, 101)
    lines = []
    # Every third line is dashed, so that bf16 does not hide fp16.
    for (label, cost), colour, form in zip(costs.items(), cycle((BLACK, *OTHER_COLOURS)), cycle(("-", "-", "--"))):
        times = [exchange_model_seconds(floats, cost, rate * GIGABIT) for rate in gigabits]
        lines.append(Line(label, colour, gigabits, 1e3 * np.array(times), form))
    labels = {"xlabel": "bandwidth of the link each way, Gb/s", "ylabel": "predicted time of an exchange, ms"}
    return lines_figure([Panel(lines, None, xscale="log", yscale="log", **labels)])
