"""Where each mode of a whole training spent its seconds, as bars for a page and for a terminal."""

from __future__ import annotations

from functools import partial

from prl.study.quantities import whole_run_seconds
from prl.report.figures.canvas import PHONE_INCHES, for_both_widths, open_canvas
from prl.report.figures.stacked_bars import draw_bars
from plots.pages.standard.groups import Cell, Group
from plots.pages.standard.whole_runs import comparable_rows, seconds_of
from plots.render.blocks import Figure
from plots.render.text import literal
from prl.text_table import table_line

_SIGNS = {"collect": "#", "learn": "=", "evaluate": ".", "other": "-"}
_BAR_LETTERS = 42


def _phase_seconds(cell: Cell) -> dict[str, float]:
    """The parts of the row's seconds. Several repetitions count with their total times."""
    runs = cell.runs.values()
    scale = seconds_of(cell) / sum(map(whole_run_seconds, runs))
    phases = {phase: scale * sum(run["seconds"][phase] for run in runs) for phase in ("collect", "learn", "evaluate")}
    return phases | {"other": max(0.0, seconds_of(cell) - sum(phases.values()))}


def _ratio(cell: Cell, comparison: str) -> str:
    return f"{cell.estimates[comparison].value:.2f}" if comparison in cell.estimates else ""


def bars_text(group: Group) -> str:
    cells = comparable_rows(group)
    letters_per_second = _BAR_LETTERS / max(map(seconds_of, cells))
    legend = "  ".join(f"{sign} {phase}" for phase, sign in _SIGNS.items())
    rows = [("", legend, "seconds", "speedup", "limit")]
    for cell in cells:
        bar = ""
        elapsed = 0.0
        for phase, seconds in _phase_seconds(cell).items():
            elapsed += seconds
            bar = bar.ljust(round(elapsed * letters_per_second), _SIGNS[phase])
        ratios = (_ratio(cell, "run_speedup"), _ratio(cell, "run_limit"))
        rows.append((cell.label, bar, f"{seconds_of(cell):.1f}", *ratios))
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return "\n".join(table_line(row, widths, frozenset({2, 3, 4})) for row in rows)


def _draw(group: Group, wide: bool) -> Figure:
    cells = comparable_rows(group)
    parts = {phase: [_phase_seconds(cell)[phase] for cell in cells] for phase in _SIGNS}
    with open_canvas("headline", (8.2 if wide else PHONE_INCHES, 2.8)) as canvas:
        (axes,) = canvas.panels
        draw_bars(axes, [cell.label for cell in cells], parts)
        for place, cell in enumerate(cells):
            if speedup := _ratio(cell, "run_speedup"):
                axes.text(seconds_of(cell), place, f" {speedup}\N{MULTIPLICATION SIGN}", va="center")
        axes.set_xlabel("seconds from launch to exit, without added delays")
        canvas.legend(columns=len(parts))
        caption = f"{literal(group.title)}, with each mode's speedup. 'Other' includes the start-up and the exit."
        return canvas.figure(caption, "Seconds of collecting, learning and evaluating in each mode")


def phases_figure(group: Group) -> Figure:
    return for_both_widths(partial(_draw, group))
