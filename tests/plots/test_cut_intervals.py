"""An interval that leaves its axis ends in an arrowhead."""

import pytest
from matplotlib.figure import Figure

from prl.report.figures.interval_figure import Dot, _draw_dot, mark_cut_interval
from prl.statistics import Estimate


@pytest.mark.parametrize(
    ("low", "high", "arrows"), [(1, 2, []), (0.5, 2, [("<", 1)]), (1, 3, [(">", 2)]), (0, 9, [("<", 1), (">", 2)])]
)
def test_only_an_end_beyond_the_axis_gets_an_arrowhead(low, high, arrows):
    axes = Figure().add_subplot(xlim=(1, 2))
    mark_cut_interval(axes, [(low, 0), (high, 0)], "black")
    assert [(line.get_marker(), line.get_xdata()[0]) for line in axes.lines] == arrows


def test_a_dot_marks_its_cut_interval():
    axes = Figure().add_subplot(xlim=(1, 2))
    _draw_dot(axes, Dot("mode", Estimate(1.5, 1.2, 3, 6)), 7)
    assert [line.get_xydata().tolist() for line in axes.lines if line.get_marker() in "<v>^"] == [[[2, 7]]]
