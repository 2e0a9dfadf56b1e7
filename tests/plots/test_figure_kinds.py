"""The three kinds of figure that the studies share, and the caveats that a study's drawing carries."""

import math
from dataclasses import replace

import pytest
from matplotlib.text import Text
from plots.pages.grid import grid_of, grids_figure
from plots.pages.grid_losses import grid_loss_figure
from plots.ppo.timing_figures import speedup_figure
from plots.render.html import render_html
from plots.render.markdown import render_markdown

from plots import schedules, three_ways
from prl.report.figures.curves import Line, Panel, line_through, lines_figure
from prl.report.figures.drawing import BLUE, MODE_COLOURS
from prl.report.figures.interval_figure import interval_figure
from prl.report.figures.stacked_bars import bars_figure
from prl.statistics import Estimate
from prl.study.documents import load_documents
from prl.study.planning.study import study_named


@pytest.fixture
def drawings(monkeypatch):
    saved = []
    monkeypatch.setattr("matplotlib.figure.Figure.savefig", lambda drawing, *_, **__: saved.append(drawing))
    return saved


def test_each_part_of_a_bar_starts_where_the_last_one_ends(drawings):
    bars_figure("bars", {"": (["a", "b"], {"first": [1, 2], "absent": [], "last": [3, 5]})}, "seconds", "", "")
    assert [(bar.get_x(), bar.get_width()) for bar in drawings[0].axes[0].patches] == [(0, 1), (0, 2), (1, 3), (2, 5)]
    assert [text.get_text() for text in drawings[0].legends[0].get_texts()] == ["first", "last"]


def test_one_legend_has_the_lines_of_all_panels_and_no_panel_is_left_empty(drawings):
    panels = [Panel([Line(label, BLUE, [1, 2], [1, 2])]) for label in ("a", "b", "a")]
    lines_figure("lines", "", panels, "", "", rows=2)
    assert [text.get_text() for text in drawings[0].legends[0].get_texts()] == ["a", "b"]
    assert len(drawings[0].axes) == 3


@pytest.mark.filterwarnings("error")
def test_a_line_whose_medians_all_miss_is_marked_on_a_logarithmic_axis():
    line = line_through("", BLUE, {4: Estimate(math.inf, math.inf, math.inf, 5)})
    figure = lines_figure("lines", "", [Panel([line], xscale="log", yscale="log", xlabel="workers")], "", "")
    assert "▲" in figure.svg.decode()


def test_the_axis_of_dots_holds_the_mark_and_every_finite_end(drawings):
    interval_figure("dots", "gain", [("a", Estimate(5, 4, 9, 5)), ("b", Estimate(5, 3, math.inf, 5))], mark=1)
    left, right = drawings[0].axes[0].get_xlim()
    assert left < 1 and 9 < right < 12


def test_an_estimate_whose_interval_says_nothing_is_neither_drawn_nor_written(drawings):
    empty = Estimate(0.733, 0, math.inf, 5)
    interval_figure("dots", "gain", [("a", empty)])
    assert not any("0.733" in text.get_text() for text in drawings[0].findobj(Text))
    assert not [line for line in drawings[0].axes[0].lines if line.get_marker() == "o"]
    points = {1: Estimate(0.25, 1e-7, 4e5, 2), 2: empty, 4: Estimate(2, 1, math.inf, 5), 8: Estimate(3e3, 0, 5e3, 5)}
    assert line_through("", BLUE, points).x == [4, 8]


def test_schedules_and_three_ways_say_in_the_drawing_what_is_emulated_and_whether_it_has_intervals(
    drawings, reference_records
):
    records = reference_records
    schedules.special_blocks(study_named("schedules"), None, records)
    three_ways.special_blocks(study_named("three_ways"), None, records)
    texts = [" ".join(text.get_text() for text in drawing.findobj(Text)) for drawing in drawings]
    assert texts and all("emulated" in text and "intervals" in text for text in texts)


def test_both_formats_have_a_figures_caption(drawings, reference_records):
    grid = grid_of(reference_records)
    figures = [
        grids_figure("grid", {"here": grid}),
        grid_loss_figure(grid, reference_records),
        speedup_figure(load_documents(), reference_records),
    ]
    for figure in figures:
        assert figure.caption and figure.caption in render_markdown([figure])
        assert f"<figcaption>{figure.caption}<" in render_html("", [replace(figure, wide=None)])


def test_no_panel_of_speedups_by_workers_is_nearly_empty(drawings, reference_records):
    speedup_figure(load_documents(), reference_records)
    for axes in drawings[0].axes:
        measured = [line for line in axes.lines if line.get_color() in MODE_COLOURS.values()]
        assert sum(len(line.get_xdata()) for line in measured) > 2
