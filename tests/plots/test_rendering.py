"""Numbers and users' text reach Markdown, HTML, CSV and a terminal unchanged."""

import csv
import math
import random
from html.parser import HTMLParser

import jinja2
import pytest
from markdown_it import MarkdownIt

from prl.report import numbers, pages
from prl.report.estimates.measured import Measured
from prl.report.figures import Figure
from prl.report.figures.stacked_bars import bars_figure
from prl.report.render.csv_file import table_csv
from prl.report.render.terminal import WIDTH
from prl.report.tables import Row, Table, layout_of
from prl.statistics import ROUGH, Estimate

MARKS = [*"\\`*_<>[]()|#-+~!&:=\n a", "**", "```", "<b>", "&amp;", "1. ", "](x)", "\r\n", "<!--", "</details>"]
TEXTS = ["".join(random.Random(seed).choices(MARKS, k=6)) + "z" for seed in range(200)]
EVERY_PLACE = """
# Title

{{ text }}

{{ show(table) }}

- {{ text }}

It is **so {{ text }}**, and {{ [text, text] | listed }} or {{ text | code }}.
{{ text | block }}
{{ link(text, "other") }}
{% call fold(text) %}Inside.{% endcall %}
"""


class Page(HTMLParser):
    def __init__(self, html):
        super().__init__()
        self.tags = []
        self.text = ""
        self.feed(html)

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)

    def handle_data(self, data):
        self.text += "".join(data.split())


@pytest.fixture
def files_of(monkeypatch):
    """A function that gives the files of a page with this template."""
    environment = pages._environment()

    def files(template, name="page", **data):
        loader = jinja2.ChoiceLoader([jinja2.DictLoader({f"{hash(template)}.md.j2": template}), environment.loader])
        with monkeypatch.context() as patch:
            patch.setattr(environment, "loader", loader)
            return pages.page_files(name, str(hash(template)), data, pages=["other"], latex=True)

    return files


def as_github_shows_it(files):
    return Page(MarkdownIt().enable(["table", "strikethrough"]).render(files["page.md"].decode()))


def as_html(files):
    return Page(files["page.html"].decode())


@pytest.mark.parametrize("page", [as_github_shows_it, as_html])
def test_no_text_changes_a_page(files_of, page):
    def shown(text):
        table = Table("t", ("a", text), [Row((text, text)), Row((text,), not_run=text)], "Title")
        return page(files_of(EVERY_PLACE, text=text, table=table))

    harmless = shown("TEXT")
    for text in TEXTS:
        found = shown(text)
        assert (found.tags, found.text) == (harmless.tags, harmless.text.replace("TEXT", "".join(text.split()))), text


def test_the_only_markup_of_a_studys_sentence_is_code(files_of):
    found = as_github_shows_it(files_of("{{ text | prose }}", text="Give `a_b` and **c**."))
    assert (found.tags, found.text) == (["p", "code"], "Givea_band**c**.")


def test_a_page_has_the_files_of_what_it_shows_and_links_only_to_pages_that_exist(files_of):
    table = Table("speeds", ("mode", "steps/s"), [Row(("serial", 5))], "Speeds")
    figure = Figure("bars", lambda: bars_figure({"": (["a"], {"first": [1]})}, "seconds"), "Bars.")
    template = '{{ show(table) }}{{ show(figure) }}{{ show(empty) }}{{ link("a", "other") }} {{ link("b", "gone") }}'
    files = files_of(template, "studies/mine", table=table, figure=figure, empty=Figure("empty", lambda: None))
    tables = {"tables/mine/speeds.csv", "tables/mine/speeds.tex"}
    assert files.keys() == {"studies/mine.md", "studies/mine.html", "figures/bars.svg", *tables}
    html = files["studies/mine.html"].decode()
    assert 'src="../figures/bars.svg"' in html
    assert html.count("<a ") == 1 and 'href="../other.html"' in html


def test_two_tables_cannot_share_a_file(files_of):
    first, second = (Table("t", ("a",), [Row((value,))]) for value in (1, 2))
    with pytest.raises(ValueError, match=r"t\.csv"):
        files_of("{{ show(first) }}{{ show(second) }}", first=first, second=second)


@pytest.mark.parametrize(
    ("number", "text"),
    [
        (numbers.number(Estimate(1234.5, 1200.2, 1300.9, 9)), "1,234 [1,200, 1,301]"),
        (numbers.number(Estimate(0.0607, -1.499, 1.984, 9)), "0.06 [-1.50, 1.98]"),
        (numbers.number(Measured(1.5, 1.0, 2.0, 20, among=4)), "1.50 [1.00, 2.00] (98.75 % interval)"),
        (numbers.percent(Estimate(0.125, 0.1, 0.25, 9), 3), "12.5 [10.0, 25.0] %"),
        (numbers.whole(Measured(3e4, 2e4, math.inf, 9, limit=6e4)), "30,000 [20,000, > 60,000]"),
        (numbers.fixed(-0.001, 2), "0.00"),
        (numbers.seeds(Estimate(0.9, 0.55, 1, 10)), "9 of 10"),
        (numbers.size(55_600), "55.6 kB"),
        (numbers.duration(0.0042), "4.20 ms"),
        (numbers.percent(None), numbers.NOTHING),
    ],
)
def test_a_number_has_its_format(number, text):
    assert str(number) == text


def test_a_csv_file_has_the_pages_labels_and_figures_as_numbers():
    rough = Estimate(12345.6, 9000.2, math.inf, 3, confidence=ROUGH)
    share = numbers.percent(Estimate(-0.125, -0.25, 0.1, 9), 3)
    rows = [
        Row(("=1+1", rough, share, numbers.size(55_640))),
        Row(('a,"b"\n**c**', -1234.0, None, numbers.size(12))),
        Row(("GPU",), not_run="no GPU"),
    ]
    first, second = csv.DictReader(table_csv(Table("t", ("mode", "steps", "waiting", "sent"), rows)).splitlines(True))
    assert list(first.values()) == [
        *("'=1+1", "12346", "9000", "inf", "", "3"),
        *("-12.5", "-25.0", "10.0", "0.95", "9", "55600"),
    ]
    assert (second["mode"], second["steps"], second["steps_low"]) == ('a,"b"\n**c**', "-1234", "")
    assert (second["waiting (%)"], second["sent (B)"]) == ("", "12")


def test_an_estimate_whose_interval_says_nothing_is_only_in_the_csv_file():
    table = Table("t", ("speedup",), [Row((Measured(0.733, 0, math.inf, 14),))])
    assert table_csv(table).splitlines()[1].startswith("0.733,0.000,inf")
    assert not any(letter.isdigit() for letter in layout_of(table).rows[0][0])


@pytest.mark.parametrize("figures", [1, 7, 8, 20])
def test_a_table_never_exceeds_the_terminal_and_breaks_no_figure(figures):
    values = [10_456_789 + column for column in range(figures)]
    columns = ("mode", *(f"seed {column}" for column in range(figures)))
    printed = pages.table_text(Table("wide", columns, [Row(("all-reduce MPI messages", *values))], "Wide"))
    assert max(map(len, printed.splitlines())) <= WIDTH
    assert all(f"{value:,}" in printed for value in values)
