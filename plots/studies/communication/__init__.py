"""Less communication: what codecs, rarer meetings and free-running actors move, what that takes, and what they learn."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
from matplotlib import pyplot as plt
from matplotlib.ticker import FuncFormatter

from experiments.criteria.definitions import Experiment
from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.verdicts.controls import control_blocks
from plots.verdicts.evidence import Judged
from plots.records.method import median_interval
from plots.records import Record, RecordSet
from plots.render.blocks import Block, Bullets, Figure, Heading, Paragraph, Row, Table
from plots.figures.drawing import BLACK, BLUE, GREEN, GREY, ORANGE, PURPLE, SKY, VERMILION, label_ends, style, svg_bytes
from plots.render.formats import NOTHING, interval, number, percent, percent_interval, size
from plots.verdicts.rules import Rules, final_return, steps_per_second
from plots.studies import Stated
from plots.studies.communication.claims import judge_claim
from plots.studies.communication.meetings import meetings_figure, meetings_table
from plots.time_to_target import passage_table
from plots.studies.ppo.timing import ALL_PURPOSES, per_round, share
from plots.verdicts import Kind, Verdict, judge_below
from prl.statistics import Estimate

_FAMILY = "communication"
_ALONE = "one worker alone"
_CONTROL = f"{_ALONE} that has half of the environments and half of each minibatch"
_BITS = 8e-9  # gigabits a byte


def moving_seconds(record: Record) -> float:
    """Of a round, from and to worker 0: transfer, encoding and decoding, waiting for others not."""
    return sum(per_round(record, purpose, "transfer_seconds") for purpose in ALL_PURPOSES)


def moving_share(record: Record) -> float:
    return share(record, ALL_PURPOSES)


def waiting_seconds(record: Record) -> float:
    return sum(per_round(record, purpose, "waiting_seconds") for purpose in ALL_PURPOSES)


def overhead_seconds(record: Record) -> float:
    """Of a round: moving and waiting. Worker 0 does nothing else in them, unless actors run freely beside it."""
    return moving_seconds(record) + waiting_seconds(record)


def moved_bytes(record: Record) -> float:
    """A round, by worker 0."""
    return sum(per_round(record, purpose, "bytes") for purpose in ALL_PURPOSES)


@dataclass(frozen=True)
class Cost:
    """Of a codec at one length, in seconds and bytes of one member's vector."""

    encode_seconds: float
    decode_seconds: float
    encoded_bytes: float
    decoded_once: bool = False  # the sum, by PowerSGD; others decode every member's vector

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
    """What the codecs were measured to cost, by launch."""

    def __init__(self, records: RecordSet):
        self._rules = Rules(records, _FAMILY)

    def why_not(self) -> Verdict | None:
        return self._rules.why_not(["costs-measured"])

    def of(self, codec: str, floats: int) -> list[Cost]:
        once = codec.startswith("power-sgd")
        records = self._rules.seeds("costs-measured")
        return [Cost(**record["codecs"][codec][str(floats)], decoded_once=once) for record in records]

    def typical(self, codec: str, floats: int) -> Cost:
        """Medians over launches."""
        costs = self.of(codec, floats)
        encode, decode = (float(np.median([getattr(c, key) for c in costs])) for key in ("encode_seconds", "decode_seconds"))
        return Cost(encode, decode, costs[0].encoded_bytes, costs[0].decoded_once)


def _measured(estimate: Estimate) -> tuple[str, str]:
    return number(estimate.value), interval(estimate)


def _row_without(label: str, columns: int, why: Verdict) -> Row:
    return Row((label, *[NOTHING] * (columns - 2), why), measured=False)


def _table(identity: str, title: str, columns: tuple[str, ...], rows: list[Row]) -> Table:
    """Rows without records end in why; the others in nothing."""
    width = len(columns) + 1
    if all(row.measured for row in rows):
        return Table(identity, title, columns, tuple(rows), frozenset(range(1, width - 1)))
    widened = tuple(row if len(row.cells) == width else Row((*row.cells, ""), row.measured, row.strong) for row in rows)
    return Table(identity, title, (*columns, "verdict"), widened, frozenset(range(1, width - 1)))


def moved_table(experiment: Experiment, records: RecordSet) -> Table:
    rules = Rules(records, _FAMILY)
    columns = (
        *("gradients or parameters", "sent per round", "moving, ms", "95 % interval", "share of the round", "95 % interval"),
        *("waiting, ms", "steps/s", "95 % interval"),
    )
    rows = []
    for row in experiment.parameters["rows"]:
        cell = f"timing-{row['cell']}"
        if why := rules.why_not([cell]):
            rows.append(_row_without(row["label"], len(columns) + 1, why))
            continue
        moving = rules.estimate(cell, moving_seconds).scaled(1e3)
        part = rules.estimates.of("communication.moving_share", cell)
        waiting, speed = rules.estimate(cell, waiting_seconds).scaled(1e3), rules.estimate(cell, steps_per_second)
        label = row["label"] + (" (oversubscribed)" if rules.oversubscribed(cell) else "")
        sent = size(rules.estimate(cell, moved_bytes).value)
        shares = (percent(part.value), percent_interval(part))
        rows.append(Row((label, sent, *_measured(moving), *shares, number(waiting.value), *_measured(speed))))
    title = "What worker 0 sends and spends in a round of 2048 steps, document D4's network"
    return _table("communication.moved", title, columns, rows)


def _learned_row(rules: Rules, row: dict[str, Any]) -> Row:
    cell, plain = f"learning-{row.get('learned', row['cell'])}", "learning-plain"
    if why := rules.why_not([cell]):
        return _row_without(row["label"], 6, why)
    final = rules.final(cell)
    difference = rules.estimates.of("communication.return_difference", cell, plain)
    if difference is None:
        return Row((row["label"], *_measured(final), str(final.n), NOTHING))
    return Row((row["label"], *_measured(final), str(final.n), f"{number(difference.value)} {interval(difference)}"))


def learned_table(experiment: Experiment, records: RecordSet) -> Table:
    rules = Rules(records, _FAMILY)
    columns = ("gradients or parameters", "return at the end", "95 % interval", "seeds", "less that of uncompressed")
    rows = [_learned_row(rules, row) for row in experiment.parameters["rows"] if not row["cell"].startswith("every-")]
    return _table("communication.learned", "PPO on Pendulum-v1: return after a fixed number of steps", columns, rows)


def _crossovers(costs: Costs, codec: str, floats: int, workers: int) -> Estimate:
    """Gigabits a second, over launches."""
    found = [crossover_bytes_per_second(4 * floats, cost, workers) for cost in costs.of(codec, floats)]
    return median_interval([_BITS * value for value in found])


def crossover_table(experiment: Experiment, records: RecordSet) -> Table:
    costs, parameters = Costs(records), experiment.parameters
    columns = ("codec", "floats", "bytes", "smaller by", "encode, us", "decode, us", "wins below, Gb/s", "95 % interval")
    rows = []
    for row in parameters["codecs"]:
        if why := costs.why_not():
            rows.append(_row_without(row["label"], len(columns) + 1, why))
            continue
        for floats in parameters["floats"]:
            cost = costs.typical(row["codec"], floats)
            found = _crossovers(costs, row["codec"], floats, parameters["workers"])
            ratio = number(4 * floats / cost.encoded_bytes)
            seconds = (number(1e6 * cost.encode_seconds), number(1e6 * cost.decode_seconds))
            rows.append(Row((row["label"], f"{floats:,}", size(cost.encoded_bytes), ratio, *seconds, *_measured(found))))
    title = "From which bandwidth down a codec is faster than the uncompressed all-reduce, 2 workers"
    return _table("communication.crossover", title, columns, rows)


def _why_not_ranked(rules: Rules, row: dict[str, Any], target: float) -> str:
    """Empty for a codec with which more than half of the seeds end at the target."""
    returns = rules.values(row.get("learned", ""), final_return)
    if not returns:
        return "no training was run with it"
    solved = sum(value >= target for value in returns)
    return "" if 2 * solved > len(returns) else f"{solved} of {len(returns)} seeds did"


def _fastest_at(gigabits: float, costs: dict[str, list[Cost]], floats: int, workers: int) -> str:
    """Names every codec that no other is shown to beat. Each launch measures all codecs, which pairs them."""
    rate = gigabits / _BITS
    times = {}
    for label, launches in costs.items():
        times[label] = np.array([update_seconds(4 * floats, cost, workers, rate) for cost in launches])
    unbeaten = []
    for label, seconds in times.items():
        ratios = [median_interval(list(rival / seconds)) for rival in times.values()]
        if not any(judge_below(ratio, 1.0).kind is Kind.CONFIRMED for ratio in ratios):
            unbeaten.append(f"{label} ({number(1e3 * float(np.median(seconds)))} ms)")
    plain = update_seconds(4 * floats, None, workers, rate)
    return f"At {gigabits:g} Gb/s the fastest codec is {' or '.join(unbeaten)}. Without a codec it takes {number(1e3 * plain)} ms."


def crossover_words(experiment: Experiment, records: RecordSet) -> list[Block]:
    """Ranks the codecs with which PPO learns, for the network of the figure."""
    costs, parameters = Costs(records), experiment.parameters
    if costs.why_not():
        return []
    floats, workers = parameters["figure_floats"], parameters["workers"]
    target = parameters["threshold_return"]
    text = f"A codec is ranked only if more than half of its seeds ended with a return of at least {target:g}."
    ranked = {}
    left_out = []
    for row in parameters["codecs"]:
        if why := _why_not_ranked(Rules(records, _FAMILY), row, target):
            left_out.append(f"{row['label']} ({why})")
        else:
            ranked[row["label"]] = costs.of(row["codec"], floats)
    if left_out:
        text += f" That leaves out {', '.join(left_out)}."
    if not ranked:
        return [Paragraph(text)]
    text += (
        f" These are the predicted times for {workers} workers to exchange {floats:,} floats. "
        "Latency is left out: it is one exchange with a codec (two with PowerSGD) and two without."
    )
    return [Paragraph(text), Bullets(tuple(_fastest_at(gigabits, ranked, floats, workers) for gigabits in (0.1, 1, 10, 100)))]


_COLOURS = (BLUE, SKY, GREEN, ORANGE, VERMILION, PURPLE, GREY)


def bandwidth_figure(experiment: Experiment, records: RecordSet) -> Figure | None:
    costs, parameters = Costs(records), experiment.parameters
    if costs.why_not():
        return None
    name, floats, workers = "communication-bandwidth", parameters["figure_floats"], parameters["workers"]
    gigabits = np.geomspace(1e-3, 100, 101)
    with style(name):
        drawing, axes = plt.subplots(figsize=(8.2, 4.6))
        lines: list[tuple[str, str, Sequence[float]]] = []
        plain = [1e3 * update_seconds(4 * floats, None, workers, rate / _BITS) for rate in gigabits]
        lines.append(("uncompressed", BLACK, plain))
        for row, colour in zip(parameters["codecs"], _COLOURS, strict=True):
            cost = costs.typical(row["codec"], floats)
            times = [1e3 * update_seconds(4 * floats, cost, workers, rate / _BITS) for rate in gigabits]
            lines.append((row["label"], colour, times))
        for label, colour, times in lines:
            axes.plot(gigabits, times, color=colour, linewidth=2.4 if label == "uncompressed" else 1.6)
        axes.set_xscale("log")
        axes.set_yscale("log")
        axes.set_xlim(gigabits[0], gigabits[-1])
        # Room for the labels of lines that end close to each other.
        axes.set_ylim(bottom=0.25 * min(times[-1] for _, _, times in lines))
        axes.xaxis.set_major_formatter(FuncFormatter(lambda v, _: f"{v:g} Gb/s" if v >= 1 else f"{1e3 * v:g} Mb/s"))
        axes.yaxis.set_major_formatter(FuncFormatter(lambda v, _: f"{v:g}"))
        axes.set_xlabel("bandwidth of the link, each way")
        axes.set_ylabel("exchange of one update, ms")
        label_ends(axes, [(gigabits[-1], times[-1], label, colour) for label, colour, times in lines], 0.05)
        return Figure(
            name,
            svg_bytes(drawing),
            f"Predicted time in which {workers} workers exchange the gradient of one update of {floats:,} floats, from the "
            "measured seconds of encoding and decoding. A codec saves time where its line lies below the black one, whether "
            "or not PPO learns with it.",
            "Lines of milliseconds over bandwidth on logarithmic axes, uncompressed against each codec: they fall with the "
            "bandwidth and level off at the time of encoding and decoding.",
        )


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    less = study.experiment("communication.less")
    meetings, rules = study.experiment("communication.meetings"), Rules(records, _FAMILY)
    learners = [{**row, "cell": f"learning-{row.get('learned', row['cell'])}"} for row in less.parameters["rows"]]
    learners = [row for row in learners if not row["cell"].startswith("learning-every-")]
    learners.append({"cell": "learning-power-sgd-1", "label": "PowerSGD of rank 1"})
    learners.append({"cell": "learning-alone", "label": _ALONE})
    periods = [*meetings.parameters["rows"], {"cell": "meetings-alone", "label": _ALONE}]
    figure, learning = bandwidth_figure(less, records), meetings_figure(meetings, rules)
    return [
        Paragraph(
            "The rows compare three ways to communicate less. Codecs compress the gradients. Workers learn alone and "
            "synchronise every few rounds. Asynchronous actors do not wait for the learner."
        ),
        stated(less),
        moved_table(less, records),
        learned_table(less, records),
        passage_table("communication.target", "Time until -200 is held", rules, learners, less.parameters["threshold_return"]),
        *control_blocks(rules, "communication.codec_gain", learners, _CONTROL),
        Heading(3, "Learning with less frequent synchronisation"),
        stated(meetings),
        Paragraph(
            "Evaluations use the server's parameters, which change only when the workers synchronise. Rare synchronisation "
            "therefore rounds the steps to the target up, and makes the target easier to hold."
        ),
        meetings_table(meetings, rules),
        passage_table("communication.meetings_target", "Time until 475 is held", rules, periods,
                      meetings.parameters["threshold_return"]),
        *control_blocks(rules, "communication.synchronisation_gain", periods, _CONTROL),
        *([learning] if learning else []),
        Heading(3, "The bandwidth below which a codec saves time"),
        crossover_table(less, records),
        *crossover_words(less, records),
        *([figure] if figure else []),
        Paragraph(
            "Ratios of these rows decide the claims D4.c5 and D3.c7."
        ),
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    return [
        judge_claim(study.experiment("D4.c5"), documents, records, "communication.moving_share_ratio"),
        judge_claim(study.experiment("D3.c7"), documents, records, "communication.moving_seconds_ratio"),
    ]
