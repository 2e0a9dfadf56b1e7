"""The quantities and the picture that compare architectures by their time to a target."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from matplotlib.axes import Axes

from experiments.criteria import kinds
from experiments.criteria.documents import Documents
from experiments.criteria.quantities import QUANTITIES
from experiments.planning.configuration import fill
from experiments.planning.study import Study
from experiments.planning.table import Values
from plots.estimates.estimates import Estimates
from plots.estimates.measured import Measured
from plots.figures.canvas import open_canvas
from plots.figures.drawing import BLACK, SALMON, SLATE, TURQUOISE
from plots.figures.interval_figure import mark_cut_interval
from plots.figures.stacked_bars import label_rows
from plots.records import RecordSet
from plots.render.blocks import Answer, Block
from plots.render.cells import unreached_cell
from plots.render.formats import NOTHING, number, with_interval
from plots.verdicts.rules import Rules
from prl.records import Record

_SERIAL = "ppo-serial"
_ASYNCHRONOUS = {"A3C": "easy-a3c", "its control": "easy-control", "IMPALA": "easy-impala", "Ape-X": "replay-apex"}
_BAR_HEIGHT = 0.62
_LOST: dict[str, Any] = {"facecolor": "white", "edgecolor": SALMON, "hatch": "////", "label": "lost to more steps"}
_GAINED: dict[str, Any] = {"facecolor": TURQUOISE, "label": "gained by fewer steps"}


@kinds.measures(kinds.BYTES)
def step_bytes_of_all_workers(record: Record) -> float:
    """The bytes that all workers send for each environment step.

    Synchronous learners each count what they send, and the record has worker 0's count. Peers all send as much as it
    does, whereas a server receives as much as it sends. Any other record already has the traffic of all workers.
    """
    configuration = record["configuration"]
    senders = {"all-reduce": configuration["workers"], "gossip": configuration["workers"], "server": 2}
    factor = senders.get(configuration["agreement"], 1) if configuration["schedule"] == "lock-step" else 1
    return float(factor * QUANTITIES["step_bytes"](record))


@kinds.measures(kinds.WHOLE_RUN_SPEED)
def steps_per_second_to_target(record: Record, target: float, in_a_row: int) -> float:
    """A ratio of this speed is the speedup to the target times the ratio of the steps."""
    steps = QUANTITIES["restricted_steps_to_target"](record, target, in_a_row)
    return steps / QUANTITIES["restricted_seconds_from_launch"](record, target, in_a_row)


def speedup_with_a_core_each(rules: Rules, row: Values) -> Measured | None:
    if rules.oversubscribed(row["cell"]):
        return None
    return rules.estimates.of("architectures.speedup", row["cell"], _SERIAL)


@dataclass(frozen=True)
class _Bar:
    label: str
    speedup: Measured  # in seconds to the target
    step_speedup: float  # in steps/s
    held: Measured  # the share of the seeds that held the target
    is_control: bool


def _bars(study: Study, estimates: Estimates, workers: int) -> list[_Bar]:
    """The measured rows of the first table. The fastest comes first, and the control last."""
    bars = []
    for row in study.views[0].rows:
        assert isinstance(row, dict)
        cell = "ppo-" + fill(row["name"], {"workers": workers})
        speedup = estimates.of("architectures.speedup", cell, _SERIAL)
        step_speedup = estimates.of("architectures.step_speedup", cell, _SERIAL)
        held = estimates.of("architectures.held", cell)
        if speedup and step_speedup and held:
            bars.append(_Bar(row["label"], speedup, step_speedup.value, held, cell.startswith("ppo-control")))
    return sorted(bars, key=lambda bar: (bar.is_control, bool(bar.speedup.unreached), -bar.speedup.value))


def _draw_speedup(axes: Axes, place: int, bar: _Bar) -> None:
    speedup = bar.speedup
    axes.barh(place, min(speedup.value, bar.step_speedup), _BAR_HEIGHT, color=SLATE, label="from steps/s")
    change = speedup.value - bar.step_speedup
    look = _LOST if change < 0 else _GAINED
    axes.barh(place, change, _BAR_HEIGHT, left=bar.step_speedup, linewidth=0, **look)
    axes.plot([speedup.low, speedup.high], [place, place], color=BLACK, linewidth=1.2)
    axes.plot(speedup.value, place, "o", color=BLACK, markeredgecolor="white", label="speedup and 95 % interval")
    mark_cut_interval(axes, [(speedup.high, place)], BLACK)


def _write_beside(axes: Axes, place: float, speedup: str, held: str, vertical: str = "center") -> None:
    look: dict[str, Any] = {"transform": axes.get_yaxis_transform(), "va": vertical, "ha": "right", "fontsize": 9}
    axes.text(1.15, place, speedup, weight="bold", **look)
    axes.text(1.36, place, held, **look)


def _draw_row(axes: Axes, place: int, bar: _Bar) -> None:
    held = _seeds(bar.held)
    if words := unreached_cell(bar.speedup):
        axes.text(0.02, place, f"target {words}", va="center", fontsize=9, style="italic")
        _write_beside(axes, place, NOTHING, held)
    else:
        _draw_speedup(axes, place, bar)
        _write_beside(axes, place, number(bar.speedup.value), held)


def _seeds(held: Measured) -> str:
    return f"{round(held.value * held.n)} of {held.n}"


def _sentences(bars: list[_Bar], estimates: Estimates, workers: int) -> Iterator[str]:
    reached = [bar for bar in bars if not (bar.is_control or bar.speedup.unreached)]
    if len(reached) > 1:
        first, last = (f"{with_interval(bar.speedup)} ({bar.label})" for bar in (reached[0], reached[-1]))
        yield f"With {workers} workers, PPO's speedup to the target ranged from {first} down to {last}."
    eight = [estimates.of("architectures.held", f"ppo-eight-{name}") for name in ("all-reduce", "server", "gossip")]
    if all(eight):
        sentence = "With 8 workers, {} seeds held it with all-reduce, {} with a server, and {} with gossip."
        yield sentence.format(*(_seeds(held) for held in eight if held))
    figures = []
    for name, cell in _ASYNCHRONOUS.items():
        speedup = estimates.of("architectures.speedup", cell)
        if speedup and not speedup.unreached:
            figures.append(f"{with_interval(speedup)} for {name}{' (oversubscribed)' * speedup.oversubscribed}")
    if figures:
        yield f"On easy tasks, the speedup over the serial algorithm was {', '.join(figures)}."


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    cells = (cell for cell in records.runs if cell.startswith("architectures.ppo-all-reduce-"))
    workers = max((int(cell.rpartition("-")[2]) for cell in cells), default=2)
    estimates = Estimates(records, "architectures.")
    bars = _bars(study, estimates, workers)
    if not bars:
        return []
    title = f"How much sooner {workers} workers bring PPO to 4,800 on HalfCheetah"
    with open_canvas("architectures", (7.6, 2 + 0.3 * len(bars)), title) as canvas:
        axes = canvas.panels[0]
        ends = [max(bar.speedup.value, bar.step_speedup) for bar in bars if not bar.speedup.unreached]
        axes.set_xlim(0, 1.2 * max([1.0, *ends]))
        label_rows(axes, [bar.label + "*" * bar.speedup.oversubscribed for bar in bars])
        for place, bar in enumerate(bars):
            _draw_row(axes, place, bar)
        if bars[-1].is_control:
            axes.axhline(len(bars) - 1.5, color=BLACK, linewidth=0.6)
        axes.axvline(1, color=BLACK, linewidth=1, linestyle=":", label="serial run")
        _write_beside(axes, -0.5, "speedup", "seeds that\ngot there", "bottom")
        axes.set_xlabel("speedup over the serial run, in seconds to the target")
        is_starred = any(bar.speedup.oversubscribed for bar in bars)
        canvas.legend(columns=3, note="* This architecture has more busy threads than cores." * is_starred)
        caption = (
            "The dot is the speedup to the target. A faster rate of steps gives the dark part, and the steps that the "
            "target takes add to it or take from it. A seed that misses the target counts with its whole run, and an "
            "arrow marks an interval that continues."
        )
        figure = canvas.figure(caption, "The speedup of each architecture to the target")
    return [Answer(tuple(_sentences(bars, estimates, workers))), figure]
