"""How tables show a confidence other than 95 %, and a figure that rounds to zero."""

import pytest
from plots.render.blocks import Row, Table
from plots.render.formats import hundredths_with_interval, percent_interval, with_interval
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from plots.render.terminal import render_table

from prl.measuring.estimates import typical
from prl.report.render.latex import render_latex

RENDERERS = {
    "terminal": render_table,
    "markdown": lambda table: render_markdown([table]),
    "html": lambda table: render_html("", [table]).partition("<body>")[2],
    "latex": lambda table: render_latex(table, ""),
}


@pytest.mark.parametrize("form", RENDERERS)
def test_the_confidence_of_five_pairs_is_given_once(form):
    five, six = (typical([0.1, 0.2, 0.3, 0.4, 0.5, 0.6][:count]) for count in (5, 6))
    row = Row((with_interval(five), percent_interval(five), with_interval(six)))
    text = RENDERERS[form](Table("", "", ("a", "b", "c"), (row,)))
    assert (text.count("94"), text.count("§")) == (1, 3)


def test_a_figure_that_rounds_to_zero_has_no_sign():
    assert "-" not in hundredths_with_interval(typical([-0.001] * 6))
    assert hundredths_with_interval(typical([-0.01] * 6)).count("-") == 3
