"""What pays on this machine: in situations that a user may be in, ways to parallelise held against doing without
(experiments/what_pays.toml). Nothing is run for it: its cells are those of the other tables.

A way pays where the 95 % interval of its steps/s over those without it lies above 1. With more busy workers than cores it
says nothing and is left out."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from matplotlib import pyplot as plt
from matplotlib.ticker import FixedLocator, FuncFormatter, NullLocator

from plots.estimates.estimates import Estimates
from plots.estimates.measured import FAILED_CHECK, faults_of
from plots.studies.whole_training.rankings import headline_rankings, short_timing, stated_entries, stated_modes
from plots.records import RecordSet
from plots.render.blocks import Answer, Block, Figure, MethodNotes, Row, Table
from plots.figures.drawing import BLACK, GREEN, GREY, VERMILION, style, svg_bytes
from plots.render.formats import NOTHING, inline, interval, number
from plots.render.text import Link
from plots.verdicts.rules import Rules
from plots.verdicts import Kind, judge_above
from prl.measuring.decisions import compared
from prl.statistics import Estimate

_COLOURS = {Kind.CONFIRMED: GREEN, Kind.INCONCLUSIVE: GREY, Kind.REFUTED: VERMILION}


@dataclass(frozen=True)
class Way:
    """`gain`: steps a second over those without it, paired by launch."""

    label: str
    gain: Estimate
    changes_learning: bool = False
    sooner: Estimate | None = None  # seconds to the held target, the baseline's over these
    held: str = NOTHING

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


def _with_learning(way: Way, rules: Rules, cell: str, base: str, target: float) -> Way:
    if rules.why_not([cell, base]):
        return replace(way, changes_learning=True)
    passage = rules.passage(cell, target)
    sooner = rules.estimates.of(f"{rules.estimates.prefix}speedup_to_target", cell, base)
    return replace(way, changes_learning=True, sooner=sooner, held=f"{passage.reached}/{passage.n}")


def _situation(records: RecordSet, stated: dict[str, Any]) -> Situation:
    ways = []
    for cell, label, entry in stated_modes(records, stated["ways"]):
        gain = Estimates(records).of(stated["comparison"], cell, stated["base"])
        if gain and not gain.oversubscribed:
            if (hosts := (records.cell(cell) or {}).get("hosts", 1)) > 1:
                label += f" on {hosts} hosts"
            way, rules = Way(label, gain), Rules(records, cell.partition(".")[0])
            ways.append(_with_learning(way, rules, *entry["learning"]) if "learning" in entry else way)
    return Situation(stated["when"], stated["against"], tuple(sorted(ways, key=lambda way: -way.gain.value)))


def situations(records: RecordSet) -> list[Situation]:
    """Those in which something has been measured."""
    stated = stated_entries("situation")
    return [found for found in (_situation(records, one) for one in stated) if found.ways]


def workloads(records: RecordSet) -> Iterator[tuple[dict[str, Any], dict[str, Estimate]]]:
    """Each [[workload]] of the file, with the speedups of its first mode and then its fastest, by label."""
    for stated in stated_entries("workload"):
        ranking = short_timing(records, stated)
        yield stated, {ranking.labels[cell]: ranking.speedups[cell] for cell in ranking.simplest_and_chosen}


def fastest_table(records: RecordSet) -> Table:
    rankings = headline_rankings(records)
    title = "The simplest and the fastest mode: speedup in steps/s, with 95 % intervals"
    rankings += [short_timing(records, stated) for stated in stated_entries("workload") if stated["against"] != "serial"]
    rows = []
    for ranking in rankings:
        known = (ranking.description, ranking.against)
        for cell in dict.fromkeys([*ranking.simplest_and_chosen, *ranking.fastest]):
            gain = ranking.speedups[cell]
            mode = Link(ranking.labels[cell], f"studies/{ranking.study}")
            rows.append(Row((*known, mode, inline(number(gain.value), interval(gain)), str(gain.n)), strong=cell in ranking.fastest))
        if not ranking.speedups:
            rows.append(Row((*known, NOTHING, "not run", "0"), measured=False))
    return Table("real", title, ("workload", "baseline", "parallel mode", "speedup", "pairs"), tuple(rows), frozenset({3, 4}), frozenset({3}))


def what_pays_table(found: list[Situation]) -> Table:
    rows = []
    for situation in found:
        for way in situation.ways:
            unmeasured = ("not run" if way.changes_learning else NOTHING, NOTHING)
            sooner = (number(way.sooner.value), interval(way.sooner)) if way.sooner else unmeasured
            verdict = FAILED_CHECK if faults_of(way.gain) else compared(way.gain).value
            gain = (number(way.gain.value), interval(way.gain), str(way.gain.n), verdict)
            rows.append(Row((situation.when, situation.against, way.label, *gain, *sooner, way.held)))
    columns = ("situation", "baseline", "parallel mode", "in steps/s", "95 % interval", "n", "verdict")
    columns += ("in time to target", "95 % interval", "held")
    return Table("what_pays", "Speedup over the baseline", columns, tuple(rows), frozenset({3, 4, 5, 7, 8, 9}))


def what_pays_figure(found: list[Situation]) -> Figure:
    name = "what-pays"
    lines = sum(len(situation.ways) + 1.6 for situation in found)
    with style(name):
        drawing, axes = plt.subplots(figsize=(6.6, 0.21 * lines + 0.6))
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
                axes.annotate(number(way.gain.value), (1.01, -at), xycoords=("axes fraction", "data"), va="center", fontsize=9)
                if way.sooner and 0 < way.sooner.value < math.inf:
                    axes.plot([way.sooner.value], [-at], "D", color=BLACK, markerfacecolor="none", markersize=5)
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
        axes.set_xlabel("speedup in steps/s (dots) and in time to target (diamonds)")
        return Figure(
            name,
            svg_bytes(drawing),
            "Speedup over each situation's baseline, with 95 % intervals. Green is faster and red is slower. Grey is unclear, "
            "or failed a check. Step costs, slow workers and the link between hosts are emulated.",
            "Dots with intervals around a line at 1, grouped by situation.",
        )


def what_pays_blocks(records: RecordSet) -> list[Block]:
    """None where nothing has been measured."""
    found = situations(records)
    if not found:
        return []
    text = (
        "Rollout workers divide the time of the steps, and all-reduce also divides the learner's time. If a mode changes "
        "the batches or the policy lag, the table also gives its speedup in time to a target return. For stragglers, that figure comes "
        "from runs whose steps take a tenth of the time."
    )
    won = sum(any(way.kind is Kind.CONFIRMED for way in situation.ways) for situation in found)
    answer = Answer((f"A parallel mode was shown to have more steps/s than its baseline in {won} of {len(found)} measured situations.",))
    return [answer, MethodNotes((text,)), what_pays_figure(found), what_pays_table(found)]
