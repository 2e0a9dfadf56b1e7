"""What pays on this machine: in situations that a user may be in, ways to parallelise held against doing without
(experiments/what_pays.toml). Nothing is run for it: its cells are those of the other tables.

A way pays where the 95 % interval of its steps/s over those without it lies above 1. With more busy workers than cores it
says nothing and is left out."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any

from prl.study.planning.quick import is_in_grid
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import FAILED_CHECK, faults_of
from prl.report.figures.drawing import GREY, LAVENDER, PINE, SALMON
from prl.report.figures.interval_figure import Dot, dots_figure
from plots.pages.mode_names import with_usual_names
from prl.report.records import RecordSet
from plots.render.blocks import Block, Figure, Row, Table
from plots.render.formats import NOTHING, figure_of, interval, number, with_interval
from plots.render.text import plain
from plots.whole_training.rankings import minibatch_text, stated_entries, stated_modes
from plots.verdicts import Kind, judge_above
from plots.verdicts.rules import Rules
from prl.measuring.decisions import compared
from prl.statistics import Estimate

NAME = "what-pays"
_NATIVE = "native cost"
_KEY = {
    Kind.CONFIRMED: (PINE, "more steps/s"),
    Kind.INCONCLUSIVE: (GREY, "unclear"),
    Kind.REFUTED: (SALMON, "fewer steps/s"),
}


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
        return f"{self.label} {with_interval(self.gain)}"


@dataclass(frozen=True)
class Situation:
    when: str
    against: str
    ways: tuple[Way, ...]  # the fastest first
    note: str = ""  # for the figure: whether it is emulated, and its baseline


def _with_learning(way: Way, rules: Rules, cell: str, base: str, target: float) -> Way:
    if rules.why_not([cell, base]):
        return replace(way, changes_learning=True)
    passage = rules.passage(cell, target)
    sooner = rules.estimates.of(f"{rules.estimates.prefix}speedup_to_target", cell, base)
    return replace(way, changes_learning=True, sooner=sooner, held=f"{passage.reached}/{passage.n}")


def _situation(records: RecordSet, stated: dict[str, Any]) -> Situation:
    ways = []
    basis = _NATIVE
    for cell, label, entry in stated_modes(records, stated["ways"]):
        gain = Estimates(records).of(stated["comparison"], cell, stated["base"])
        if gain and not gain.oversubscribed:
            if gain.basis != "native":
                basis = f"{gain.basis} {stated.get('emulated', '')}".strip()
            if (hosts := (records.cell(cell) or {}).get("hosts", 1)) > 1:
                label += f" on {hosts} hosts"
            way, rules = Way(label, gain), Rules(records, cell.partition(".")[0])
            ways.append(_with_learning(way, rules, *entry["learning"]) if "learning" in entry else way)
    ways.sort(key=lambda way: -way.gain.value)
    minibatches = minibatch_text(records, stated["base"]) if stated.get("names_minibatch") else ""
    note = plain(f"{basis}; baseline: {stated['against']}{minibatches}")
    return Situation(stated["when"], stated["against"], tuple(ways), note)


def situations(records: RecordSet) -> list[Situation]:
    """Those in which something has been measured."""
    stated = stated_entries("situation")
    return [found for found in (_situation(records, one) for one in stated) if found.ways]


def what_pays_table(found: list[Situation]) -> Table:
    rows = []
    for situation in found:
        for way in situation.ways:
            unmeasured = ("not run" if way.changes_learning else NOTHING, NOTHING)
            sooner = (figure_of(way.sooner), interval(way.sooner)) if way.sooner else unmeasured
            verdict = FAILED_CHECK if faults_of(way.gain) else compared(way.gain).value
            gain = (number(way.gain.value), interval(way.gain), str(way.gain.n), verdict)
            rows.append(Row((situation.when, situation.against, way.label, *gain, *sooner, way.held)))
    columns = ("situation", "baseline", "parallel mode", "in steps/s", "95 % interval", "n", "verdict")
    columns += ("in time to target", "95 % interval", "held")
    return Table("what_pays", "Speedup over the baseline", columns, tuple(rows), frozenset({3, 4, 5, 7, 8, 9}))


def what_pays_figure(found: list[Situation]) -> Figure:
    groups = {}
    for situation in found:
        dots = groups[situation.when, situation.note or f"baseline: {situation.against}"] = []
        for way in situation.ways:
            dots.append(Dot(with_usual_names(way.label), way.gain, *_KEY[way.kind]))
            if way.sooner:
                dots.append(
                    Dot(f"its speedup to the target ({way.held} seeds)", way.sooner, LAVENDER, "time to a target")
                )
    axis = "speedup over each situation's baseline,\nwith 95 % intervals"
    caption = (
        "A time to target includes the luck of the seeds, and its row counts those that got there. 'Too uncertain' means "
        "that the interval has no bounds. An arrow marks a speedup or an interval beyond the axis."
    )
    return dots_figure(NAME, groups, axis, caption, "Speedups by situation and parallel mode", logarithmic=True)


def what_pays_blocks(records: RecordSet) -> list[Block]:
    """None where nothing has been measured."""
    found = situations(records)
    # The grid answers for native costs, and a second timing of the same modes would compete with it.
    emulated = [situation for situation in found if not situation.note.startswith(_NATIVE)]
    drawn = emulated if emulated and any(map(is_in_grid, records.runs)) else found
    return [what_pays_figure(drawn), what_pays_table(found)] if found else []
