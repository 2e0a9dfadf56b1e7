"""Bars of a speedup and of the overheads that separate it from the ideal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from matplotlib.axes import Axes
from matplotlib.ticker import MaxNLocator

from prl.losses import LOSS_NAMES
from prl.report.estimates.losses import LOSS_COMPARISONS, ByComparison, losses_in
from prl.report.figures.canvas import WIDE_INCHES, Canvas, new_canvas
from prl.report.figures.drawing import BLACK, GREY
from prl.report.figures.stacked_bars import draw_bars, star_note, starred
from prl.study.quantities import LOSS_QUANTITIES

_SPEEDUP = "measured speedup"
_MEANINGS = {
    "serial": "some threads have nothing to do",
    "uneven": "waiting for a slower thread",
    "transfer": "copying or sending data",
    "synchronisation": "any other waiting",
    "slower_work": "the same work takes longer",
}
_PARTS = (_SPEEDUP, *(f"{name}: {_MEANINGS[loss]}" for loss, name in LOSS_NAMES.items()))
# The share of the axis that a number takes, in a single panel and in one of several.
_ROOM_IN_ONE_PANEL = 0.08
_ROOM_IN_SEVERAL = 0.2
_BELOW_THE_BAR = 0.38
# A second decimal says nothing about a speedup whose interval is wider than this.
_WIDE_INTERVAL = 0.5


def _write(axes: Axes, text: str, place: tuple[float, float], colour: str = BLACK) -> None:
    axes.annotate(text, place, xytext=(3, -0.5), textcoords="offset points", va="center", fontsize=8, color=colour)


def _write_speedups(axes: Axes, labels: Sequence[str], bars: Mapping[str, ByComparison], room: float) -> None:
    """Writes each speedup inside its own part of the bar, or just after that part if it is too short."""
    for label, estimates in bars.items():
        speedup = estimates["speedup"]
        decimals = 1 if speedup.high - speedup.low > _WIDE_INTERVAL else 2
        text = f"{speedup.value:.{decimals}f}"
        if speedup.value > room * axes.get_xlim()[1]:
            _write(axes, text, (0, labels.index(label)), "white")
        else:
            _write(axes, text, (speedup.value, labels.index(label)))


def _draw_loss_interval(axes: Axes, row: int, estimates: ByComparison) -> None:
    """Shows below the bar where its largest overhead could end. The intervals of all five would overlap."""
    longest = max(LOSS_QUANTITIES.values(), key=lambda name: estimates[name].value)
    earlier = LOSS_COMPARISONS[: LOSS_COMPARISONS.index(longest)]
    start = sum(estimates[name].value for name in earlier)
    ends = [start + estimates[longest].low, start + estimates[longest].high]
    axes.plot(ends, [row + _BELOW_THE_BAR] * 2, color=GREY, linewidth=1.2, label="interval of the largest overhead")


def _draw_panel(axes: Axes, labels: Sequence[str], bars: Mapping[str, ByComparison]) -> float:
    """Returns where the longest bar ends."""
    parts = {}
    for words, comparison in zip(_PARTS, LOSS_COMPARISONS, strict=True):
        parts[words] = [max(0.0, bars[label][comparison].value) if label in bars else 0.0 for label in labels]
    draw_bars(axes, labels, parts)
    axes.tick_params(axis="y", length=0)
    axes.axvline(1, color=BLACK, linewidth=0.8, linestyle=":", label="no gain")
    axes.xaxis.set_major_locator(MaxNLocator(5, integer=True))
    axes.set_xlabel("speedup", fontsize=9)
    ends = [sum(widths) for widths in zip(*parts.values(), strict=True)]
    for label, estimates in bars.items():
        row = labels.index(label)
        speedup = estimates["speedup"]
        axes.plot([speedup.low, speedup.high], [row, row], color=BLACK, linewidth=0.8, label="interval of the speedup")
        axes.plot(losses_in(estimates).ideal, row, "|", color=BLACK, markersize=14, label="ideal speedup")
        _draw_loss_interval(axes, row, estimates)
        if speedup.faults:
            _write(axes, speedup.mark, (ends[row], row))
    return max(ends)


def loss_figure(panels: Mapping[str, Mapping[str, ByComparison]], title: str = "") -> Canvas:
    """Draws `panels`, which maps each panel's title to its bars by label."""
    labels = list(dict.fromkeys(label for bars in panels.values() for label in bars))
    is_single = len(panels) == 1
    inches = (8.2 if is_single else WIDE_INCHES, 2.8 + 0.28 * len(labels))
    canvas = new_canvas(inches, title, fit=is_single, ncols=len(panels), sharex=True, sharey="row")
    longest = 0.0
    for axes, (heading, bars) in zip(canvas.panels, panels.items(), strict=True):
        longest = max(longest, _draw_panel(axes, labels, bars))
        axes.set_title(heading, fontsize=9.5, loc="left" if is_single else "right")
        axes.set_yticklabels(labels if is_single else map(starred, labels))
        axes.tick_params(labelbottom=True)
    canvas.panels[0].set_xlim(0, 1.05 * longest)
    for axes, bars in zip(canvas.panels, panels.values(), strict=True):
        _write_speedups(axes, labels, bars, _ROOM_IN_ONE_PANEL if is_single else _ROOM_IN_SEVERAL)
    canvas.legend(columns=2 if is_single else len(panels), note="" if is_single else star_note(labels))
    return canvas
