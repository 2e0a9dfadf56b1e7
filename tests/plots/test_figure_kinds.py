"""The kinds of figure that the studies share."""

import math

import pytest
from matplotlib.text import Text

from prl.report.figures import Figure
from prl.report.figures.curves import Line, Panel, line_through, lines_figure
from prl.report.figures.drawing import BLUE
from prl.report.figures.interval_figure import Dot, dots_figure
from prl.report.figures.stacked_bars import bars_figure
from prl.statistics import Estimate


def drawing_of(canvas):
    Figure("test", lambda: canvas).files()
    return canvas.drawing


def dots_of(*estimates, **options):
    return drawing_of(dots_figure({("", ""): [Dot("row", estimate) for estimate in estimates]}, "gain", **options))


def test_each_part_of_a_bar_starts_where_the_last_one_ends():
    drawing = drawing_of(bars_figure({"": (["a", "b"], {"first": [1, 2], "absent": [], "last": [3, 5]})}, "seconds"))
    assert [(bar.get_x(), bar.get_width()) for bar in drawing.axes[0].patches] == [(0, 1), (0, 2), (1, 3), (2, 5)]
    assert [text.get_text() for text in drawing.legends[0].get_texts()] == ["first", "last"]


def test_one_legend_has_the_lines_of_all_panels_and_no_panel_is_left_empty():
    panels = [Panel([Line(label, BLUE, [1, 2], [1, 2])]) for label in ("a", "b", "a")]
    drawing = drawing_of(lines_figure(panels, rows=2))
    assert [text.get_text() for text in drawing.legends[0].get_texts()] == ["a", "b"]
    assert len(drawing.axes) == 3


@pytest.mark.filterwarnings("error")
def test_a_line_whose_medians_all_miss_is_marked_on_a_logarithmic_axis():
    line = line_through("", BLUE, {4: Estimate(math.inf, math.inf, math.inf, 5)})
    drawing = drawing_of(lines_figure([Panel([line], xscale="log", yscale="log", xlabel="workers")]))
    assert "▲" in [text.get_text() for text in drawing.findobj(Text)]


def test_the_axis_of_dots_holds_the_mark_and_every_finite_end():
    left, right = dots_of(Estimate(5, 4, 9, 5), Estimate(5, 3, math.inf, 5)).axes[0].get_xlim()
    assert left < 1 and 9 < right < 12


@pytest.mark.parametrize(("low", "high", "arrows"), [(1, 2, []), (0.5, 2, ["<"]), (0.1, 9, ["<", ">"])])
def test_only_an_end_beyond_the_axis_gets_an_arrowhead(low, high, arrows):
    lines = dots_of(Estimate(1.5, low, high, 6), limits=(1, 2)).axes[0].lines
    assert [line.get_marker() for line in lines if line.get_marker() in "<v>^"] == arrows


def test_an_estimate_whose_interval_says_nothing_is_neither_drawn_nor_written():
    empty = Estimate(0.733, 0, math.inf, 5)
    drawing = dots_of(empty)
    assert not any("0.733" in text.get_text() for text in drawing.findobj(Text))
    assert not [line for line in drawing.axes[0].lines if line.get_marker() == "o"]
    points = {1: Estimate(0.25, 1e-7, 4e5, 2), 2: empty, 4: Estimate(2, 1, math.inf, 5), 8: Estimate(3e3, 0, 5e3, 5)}
    assert line_through("", BLUE, points).x == [4, 8]
