"""Bars of a speedup and of the overheads that separate it from the ideal."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial

from matplotlib.axes import Axes
from matplotlib.ticker import MaxNLocator

from prl.study.quantities import LOSS_QUANTITIES
from prl.report.estimates.losses import LOSS_COMPARISONS, ByComparison, losses_in
from prl.report.estimates.measured import FAILED_CHECK
from prl.report.figures.canvas import PHONE_INCHES, WIDE_INCHES, for_both_widths, open_canvas
from prl.report.figures.drawing import BLACK, GREY
from prl.report.figures.stacked_bars import draw_bars, star_note, starred
from plots.render.blocks import Figure
from plots.render.text import literal
from prl.losses import LOSS_NAMES

_PAST_THE_IDEAL = "A bar passes the ideal if the same work took less time than in the serial run."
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
            _write(axes, FAILED_CHECK, (ends[row], row))
    return max(ends)


def loss_figure(
    name: str, panels: Mapping[str, Mapping[str, ByComparison]], baseline: str, setting: str = "", basis: str = ""
) -> Figure:
    """Draws `panels`, which maps each panel's title to its bars by label.

    `setting` goes into the caption. `basis` stands in the drawing, and says whether the costs are emulated.
    """
    opening = literal(f"Bars show the speedup over {baseline}, then the overheads up to the ideal. {setting}".strip())
    draw = partial(_draw_panels, name, panels, basis, f"{opening} {_PAST_THE_IDEAL}")
    return for_both_widths(draw) if len(panels) > 1 else draw(False)


def _draw_panels(
    name: str, panels: Mapping[str, Mapping[str, ByComparison]], basis: str, caption: str, wide: bool
) -> Figure:
    labels = list(dict.fromkeys(label for bars in panels.values() for label in bars))
    is_single = len(panels) == 1
    inches = (8.2, 2.6 + 0.28 * len(labels))
    rows, columns = (1, len(panels)) if wide else (len(panels), 1)
    if wide:
        inches = (WIDE_INCHES, 2.8 + 0.28 * len(labels))
    elif not is_single:
        inches = (PHONE_INCHES, 3.8 + len(panels) * (0.8 + 0.2 * len(labels)))
    with open_canvas(name, inches, basis, nrows=rows, ncols=columns, sharex=True, sharey="row") as canvas:
        longest = 0.0
        for axes, (title, bars) in zip(canvas.panels, panels.items(), strict=True):
            longest = max(longest, _draw_panel(axes, labels, bars))
            axes.set_title(title, fontsize=9.5, loc="left" if is_single else "right")
            axes.set_yticklabels(labels if is_single else map(starred, labels))
            axes.tick_params(labelbottom=True)
        canvas.panels[0].set_xlim(0, 1.05 * longest)
        for axes, bars in zip(canvas.panels, panels.values(), strict=True):
            _write_speedups(axes, labels, bars, _ROOM_IN_ONE_PANEL if is_single else _ROOM_IN_SEVERAL)
        canvas.legend(columns=2 if is_single else columns, note="" if is_single else star_note(labels))
        return canvas.figure(caption, "Bars of each speedup and its overheads.", fit=is_single)
