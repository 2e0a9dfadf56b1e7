"""What pays on this machine: in situations that a user may be in, ways to parallelise held against doing without
(experiments/what_pays.toml). Nothing is run for it: its cells are those of the other tables.

A way pays where the 95 % interval of its steps/s over those without it lies above 1. With more busy workers than cores it
says nothing and is left out."""

from __future__ import annotations

import math
import tomllib
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.ticker import FixedLocator, FuncFormatter, NullLocator

from plots.blocks import Block, Figure, Heading, Paragraph, Row, Table
from plots.drawing import BLACK, GREEN, GREY, VERMILION, style, svg_bytes
from plots.formats import NOTHING, interval, number
from plots.records import Record, RecordSet
from plots.statistics import Estimate, paired_ratio
from plots.verdicts import REPLICATES_AT_LEAST, Kind, judge_above

_FILE = Path(__file__).resolve().parent.parent / "experiments" / "what_pays.toml"
_COLOURS = {Kind.CONFIRMED: GREEN, Kind.INCONCLUSIVE: GREY, Kind.REFUTED: VERMILION}


@dataclass(frozen=True)
class Way:
    """`gain`: steps a second over those without it, paired by launch."""

    label: str
    gain: Estimate

    @property
    def kind(self) -> Kind:
        return judge_above(self.gain, 1.0).kind

    def __str__(self) -> str:
        bounds = interval(self.gain)
        return f"{self.label} {number(self.gain.value)}" + ("" if bounds == NOTHING else f" {bounds}")


@dataclass(frozen=True)
class Situation:
    when: str
    against: str
    ways: tuple[Way, ...]  # the fastest first


def _gain(records: RecordSet, cell: str, base: str) -> Estimate | None:
    """None where either has not run, or had no cores to run on."""
    ours, theirs = records.runs.get(cell, {}), records.runs.get(base, {})
    both = sorted(ours.keys() & theirs.keys())
    if not both or any(ours[i].get("oversubscribed") for i in both):
        return None

    def speed(record: Record) -> float:
        return float(record["steps_per_second"])

    return paired_ratio([speed(ours[i]) for i in both], [speed(theirs[i]) for i in both])


def _situation(records: RecordSet, stated: dict[str, Any]) -> Situation:
    gains = [(way["label"], _gain(records, way["cell"], way.get("base", stated.get("base", "")))) for way in stated["ways"]]
    ways = [Way(label, gain) for label, gain in gains if gain is not None]
    return Situation(stated["when"], stated["against"], tuple(sorted(ways, key=lambda way: -way.gain.value)))


def situations(records: RecordSet) -> list[Situation]:
    """Those in which something has been measured."""
    stated = tomllib.loads(_FILE.read_text(encoding="utf-8"))["situation"]
    return [found for found in (_situation(records, one) for one in stated) if found.ways]


def what_pays_table(found: list[Situation]) -> Table:
    rows = []
    for situation in found:
        pays = [str(way) for way in situation.ways if way.kind is Kind.CONFIRMED]
        others = [str(way) for way in situation.ways if way.kind is not Kind.CONFIRMED]
        launches = max(way.gain.n for way in situation.ways)
        nothing = "nothing clearly" if launches >= REPLICATES_AT_LEAST else f"a verdict needs {REPLICATES_AT_LEAST} launches"
        shown = ("; ".join(pays) or nothing, "; ".join(others) or NOTHING)
        rows.append(Row((situation.when, situation.against, *shown)))
    columns = ("situation", "held against", "what pays, times as fast", "what does not, or not clearly")
    return Table("what_pays", "Steps a second over those without it, with 95 % intervals", columns, tuple(rows))


def what_pays_figure(found: list[Situation]) -> Figure:
    name = "what-pays"
    lines = sum(len(situation.ways) + 1.6 for situation in found)
    with style(name):
        drawing, axes = plt.subplots(figsize=(8.6, 0.21 * lines + 0.6))
        at, places, labels = 0.0, [], []
        for situation in found:
            axes.annotate(situation.when, (0.0, -at), xycoords=("axes fraction", "data"), xytext=(-4, 0),
                          textcoords="offset points", ha="right", va="center", fontsize=9, weight="bold")  # fmt: skip
            for way in situation.ways:
                at += 1.0
                places.append(-at)
                labels.append(way.label)
                colour = _COLOURS[way.kind]
                if not math.isnan(way.gain.low):
                    axes.plot([way.gain.low, way.gain.high], [-at, -at], color=colour, linewidth=2.2)
                axes.plot([way.gain.value], [-at], "o", color=colour, markersize=4.5)
            at += 1.6
        axes.axvline(1.0, color=BLACK, linewidth=1.0)
        axes.set_xscale("log")
        axes.xaxis.set_major_locator(FixedLocator([0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 4, 8, 16]))
        axes.xaxis.set_minor_locator(NullLocator())
        axes.xaxis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:g}"))
        axes.set_yticks(places, labels, fontsize=9)
        axes.set_ylim(-at + 0.6, 0.8)
        axes.margins(x=0.04)
        axes.grid(axis="y", visible=False)
        axes.set_xlabel("times as fast as without")
        return Figure(
            name,
            svg_bytes(drawing),
            "Ways to parallelise, by situation: steps a second over those without them, with 95 % intervals. Green pays, red "
            "loses, grey can't be told from no change.",
            "Dots with intervals around a line at 1, grouped by situation.",
        )


def what_pays_blocks(records: RecordSet) -> list[Block]:
    """None where nothing has been measured."""
    found = situations(records)
    if not found:
        return []
    text = (
        "Which way pays depends on what a round is made of: workers that only act share the time of steps, those that learn as "
        "well share the learner's, too. Find the situation that is most like yours. Speed is not all: cut rounds and workers "
        "that nobody waits for learn from other steps, whose effect stands with the tables below."
    )
    return [Heading(2, "What pays on this machine"), Paragraph(text), what_pays_table(found), what_pays_figure(found)]
