"""Figures and tables for a paper: PDF, LaTeX and a user's style."""

import re

import pytest
from matplotlib import pyplot as plt
from plots.render.blocks import Row, Table
from plots.render.formats import interval
from plots.render.text import literal

from plots import report
from prl.report.figures.drawing import BLUE, ORANGE, figure_options, legend_label, style, svg_bytes
from prl.report.figures.user_style import read_style
from prl.report.render.latex import render_latex
from prl.report.render.latex_text import inline
from prl.statistics import Estimate


def draw(text="title"):
    with style("line"):
        drawing, axes = plt.subplots()
        axes.semilogy([1, 100], "o-", color=BLUE, label=legend_label(text))
        axes.fill_between([0, 1], 1, 2, color=BLUE, alpha=0.2)
        axes.set_title(text, fontsize=9)
        axes.set_xticks([0], [text])
        axes.legend(fontsize=8)
        return axes, svg_bytes(drawing)


def test_a_pdf_repeats_has_truetype_fonts_and_leaves_the_svg_as_it_was(monkeypatch):
    with figure_options(pdf=True):
        _, first = draw()
        monkeypatch.setenv("SOURCE_DATE_EPOCH", "86400")
        _, second = draw()
    assert first.pdf == second.pdf
    assert b"/FontFile2" in first.pdf and b"/Type3" not in first.pdf
    assert first == draw()[1]


def test_users_text_stays_text_in_a_figure_while_powers_of_ten_are_typeset():
    text = r"_cost $\nonsense$"
    with figure_options({"svg.fonttype": "none"}):
        _, svg = draw(text)
    shown = re.sub(r"<!--.*?-->", "", svg.decode())
    assert shown.count(text) == 3
    assert "mathdefault" not in shown


def test_a_style_overrides_what_a_figure_sets_itself(tmp_path):
    file = tmp_path / "paper.mplstyle"
    sizes = "font.size: 20\nlegend.fontsize: 5\nfigure.figsize: 3, 2\n"
    file.write_text(f"{sizes}font.family: serif\naxes.prop_cycle: cycler(color=['{ORANGE[1:]}', 'ff0000'])")
    with figure_options(read_style(file)):
        axes, svg = draw()
    assert {text.get_fontsize() for text in axes.findobj(plt.Text) if text.get_text() == "title"} == {18, 20, 5}
    assert tuple(axes.figure.get_size_inches()) == (3, 2)
    assert b"DejaVuSerif" in svg
    assert [colour.encode() in svg for colour in (ORANGE, BLUE, "#ff0000")] == [True, False, False]


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"font.sise: 8", "font.sise"),
        (b"font.size: big", "big"),
        (b"no colon", "no colon"),
        (b"font.family: Nowhere Sans", "Nowhere Sans"),
        (b"font.family: serif\nfont.serif: Nowhere Roman", "Nowhere Roman"),
        (b"text.usetex: True", "usetex"),
        (b"\xff\xfe", "utf-8"),
        (None, "No such file"),
    ],
)
def test_a_bad_style_is_refused_with_its_cause(tmp_path, capsys, content, cause):
    file = tmp_path / "bad.mplstyle"
    if content:
        file.write_bytes(content)
    assert report.main([str(tmp_path), "--style", str(file)]) == 2
    error = capsys.readouterr().err
    assert file.name in error and cause in error


@pytest.mark.parametrize(
    ("text", "latex"),
    [
        ("#$%&_", r"\#\$\%\&\_"),
        (r"\input{x}", r"$\backslash$input$\{$x$\}$"),
        ("[-1, 2]", "{}[$-$1, 2]"),
        ("**a**", "{}**a**"),
        ("--env a-1", "-{}-env a-1"),
        ("Größe λ\n\n<", r"Größe $\lambda$ $<$"),
        ("环", r"{\ifdefined\Umathcode 环\else[U+73AF]\allowbreak\fi}"),
    ],
)
def test_users_text_stays_text_in_latex(text, latex):
    assert inline(literal(text)) == latex


def test_a_long_table_is_continued_with_every_row_and_one_label():
    rows = tuple(Row((f"row{index}", "some words " * 20)) for index in range(50))
    latex = render_latex(Table("long", "Title", ("name", "text"), rows), "long")
    assert re.findall(r"row(\d+) &", latex) == [str(index) for index in range(50)]
    assert latex.count("name & text") == latex.count(r"\bottomrule") > 1
    assert latex.count(r"\label") == 1


def test_an_interval_around_zero_keeps_its_decimals():
    assert interval(Estimate(0.0, -0.0123, 0.25, 9)) == "[-0.012, 0.250]"
    assert interval(Estimate(0.0, 0.0, 0.0, 9)) == "[0, 0]"
