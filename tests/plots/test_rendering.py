"""Text from records stays text, as a Markdown parser, an HTML parser and a CSV reader see it."""

import csv
import io
import random
from html.parser import HTMLParser

import pytest
from markdown_it import MarkdownIt
from plots.render.blocks import Bullets, Listing, Paragraph, Row, Table, figures_table
from plots.render.data import table_csv
from plots.render.formats import number
from plots.render.html import render_html
from plots.render.markdown import render_markdown
from plots.render.terminal import WIDTH, render_table
from plots.render.text import literal
from plots.verdicts import not_run

MARKS = [*"\\`*_<>[]()|#-+~!&:\n a", "**", "```", "<b>", "&amp;", "1. ", "](x)", "\r\n", "<!--"]
TEXTS = ["".join(random.Random(seed).choices(MARKS, k=6)) + "z" for seed in range(400)]


class Page(HTMLParser):
    def __init__(self, html):
        super().__init__()
        self.tags, self.text = [], ""
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)

    def handle_data(self, data):
        self.text += "".join(data.split())


def from_markdown(blocks):
    return Page(MarkdownIt().enable(["table", "strikethrough"]).render(render_markdown(blocks)))


def from_html(blocks):
    return Page(render_html("", blocks))


@pytest.mark.parametrize("page", [from_markdown, from_html])
def test_no_text_changes_a_page(page):
    def blocks(text):
        table = Table("t", "t", ("a", "b"), (Row((text, not_run("a reason that is not short " + text))),))
        return [Paragraph(text), table, Bullets((text,)), Listing((text,)), Paragraph(f"It is **so {text}**.")]

    harmless = page(blocks("TEXT"))
    for text in TEXTS:
        shown = page(blocks(literal(text)))
        assert (shown.tags, shown.text) == (harmless.tags, harmless.text.replace("TEXT", "".join(text.split()))), text


def test_a_studys_own_markup_is_kept():
    assert from_markdown([Paragraph("`a_b` and **c**")]).tags == ["p", "code", "strong"]


def test_csv_has_numbers_and_no_formulas():
    rows = (Row(("=1+1", number(-1234.0))), Row((literal('a,"b"\n**c**'), "4 %")))
    text = table_csv(Table("t", "t", ("name", "steps"), rows))
    assert list(csv.reader(io.StringIO(text))) == [["name", "steps"], ["'=1+1", "-1234"], ['a,"b" **c**', "4 %"]]


@pytest.mark.parametrize("figures", [1, 7, 8, 20])
def test_a_table_never_exceeds_the_terminal_and_breaks_no_figure(figures):
    cells = [f"{column:02},456,789.0" for column in range(figures)]
    columns = ("mode", *(f"seed {column}" for column in range(figures)))
    printed = render_table(figures_table("wide", "Wide", columns, [Row(("all-reduce MPI messages", *cells))]))
    assert max(map(len, printed.splitlines())) <= WIDTH
    assert all(cell in printed for cell in cells)
