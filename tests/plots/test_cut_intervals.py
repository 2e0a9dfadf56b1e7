"""An interval that leaves its axis ends in an arrowhead."""

from types import SimpleNamespace

import pytest
from matplotlib.figure import Figure

from plots.figures.interval_figure import mark_cut_interval


@pytest.mark.parametrize(
    ("low", "high", "arrows"), [(1, 2, []), (0.5, 2, [("<", 1)]), (1, 3, [(">", 2)]), (0, 9, [("<", 1), (">", 2)])]
)
def test_only_an_end_beyond_the_axis_gets_an_arrowhead(low, high, arrows):
    axes = Figure().add_subplot(xlim=(1, 2))
    mark_cut_interval(axes, SimpleNamespace(low=low, high=high), 0, "black")
    assert [(line.get_marker(), line.get_xdata()[0]) for line in axes.lines] == arrows
