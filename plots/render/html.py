"""Blocks as an HTML page, readable on a telephone and in the dark."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterable, Sequence
from html import escape

from plots.render.blocks import Block, Bullets, Command, Details, Figure, Heading, Listing, Paragraph, Question, Row, Table
from plots.render.footnote import with_footnote
from plots.render.markdown import FIGURE_FOLDER, verdict_text
from plots.render.text import Link, plain, spans
from plots.verdicts import Kind, Verdict

_SHORT_REASON = 20  # letters that stay on the verdict's line
_LONGEST_NUMBER = 32  # letters; what is longer in a column of figures says why there is none
_WIDE_POINTS = 450  # on a phone, a wider figure scrolls sideways, since it would shrink beyond reading

_STYLE = """
:root { color-scheme: light dark; --ink: #1b1f24; --faint: #59636e; --page: #ffffff; --panel: #f6f8fa; --line: #d1d9e0;
  --confirmed: #116329; --confirmed-bg: #dafbe1; --refuted: #a40e26; --refuted-bg: #ffebe9;
  --open: #7d4e00; --open-bg: #fff8c5; }
@media (prefers-color-scheme: dark) { :root { --ink: #e6edf3; --faint: #9aa4af; --page: #0d1117; --panel: #161b22;
  --line: #30363d; --confirmed: #7ee787; --confirmed-bg: #12261e; --refuted: #ff9a92; --refuted-bg: #2d1214;
  --open: #e3b341; --open-bg: #272115; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 76rem; padding: 1rem 1rem 4rem; background: var(--page); color: var(--ink);
  font: 16px/1.55 system-ui, -apple-system, "Segoe UI", Roboto, sans-serif; overflow-wrap: break-word; }
p, li { max-width: 60rem; }
.question { font-size: 1.15rem; font-weight: 600; }
ul { padding-left: 1.2rem; } li + li { margin-top: .4rem; }
h1 { font-size: 1.7rem; line-height: 1.25; margin: 1rem 0; }
h2 { font-size: 1.3rem; margin: 2.5rem 0 .5rem; padding-top: .6rem; border-top: 1px solid var(--line); }
h3 { font-size: 1.05rem; margin: 1.8rem 0 .4rem; }
code { font: .88em ui-monospace, "DejaVu Sans Mono", Menlo, monospace; background: var(--panel); padding: .1em .3em;
  border-radius: 4px; }
pre { overflow-x: auto; padding: .6rem; font-size: .8rem; background: var(--panel); border-radius: 6px; }
.table { overflow-x: auto; margin: .8rem 0 1.4rem; }
table { border-collapse: collapse; font-size: .86rem; font-variant-numeric: tabular-nums; }
caption span { display: block; max-width: calc(100vw - 2rem); }
caption { text-align: left; font-weight: 600; padding: .3rem 0; }
th, td { padding: .3rem .6rem; border-bottom: 1px solid var(--line); text-align: left; vertical-align: top; }
th { color: var(--faint); font-weight: 600; border-bottom-width: 2px; }
.number { text-align: right; white-space: nowrap; }
th.number, .number.text, table:has(.words) .number, table:has(th:nth-child(10)) .number { white-space: normal; }
table:has(th:nth-child(10)) .short { white-space: normal; }
.number.text { min-width: 12rem; }
tr.strong td:first-child { font-weight: 600; }
tr.unmeasured { color: var(--faint); }
.not-run, .not-comparable { background: var(--panel); }
.verdict { border-radius: 1em; padding: .05em .6em; white-space: nowrap; font-size: .95em; }
.verdict.words { display: inline-block; white-space: normal; min-width: 8rem; border-radius: .6em; }
.confirmed, .matched, .exceeded { color: var(--confirmed); background: var(--confirmed-bg); }
.refuted, .not-reached { color: var(--refuted); background: var(--refuted-bg); }
.inconclusive, .mixed, .document-above-optimum { color: var(--open); background: var(--open-bg); }
.reason { color: var(--faint); }
.short { white-space: nowrap; }
a { color: inherit; text-decoration-color: var(--faint); text-underline-offset: .15em; }
nav { display: flex; flex-wrap: wrap; gap: 0 1.2rem; font-size: .9rem; }
nav a { display: block; padding: .15rem 0; }
td:not(.number) { min-width: 6rem; }
td:first-child { min-width: 8rem; }
table:has(th:nth-child(2):last-child) { width: 100%; max-width: 46rem; table-layout: fixed; }
th:first-child:nth-last-child(2) { width: 58%; }
@media (max-width: 40rem) { .short, .number { white-space: normal; } td:not(.number), td:first-child { min-width: 0; }
  body { padding-inline: .6rem; } table { font-size: .75rem; } th, td { padding: .3rem .25rem; }
  th, .number .reason { font-size: .65rem; font-weight: 400; } li > strong { display: inline-block; } }
figure { display: inline-block; vertical-align: top; max-width: 100%; margin: 1rem 0; }
@media (min-width: 40rem) { figure:has(+ figure) { margin-right: 1rem; } }
.drawing { overflow-x: auto; background: #fff; border: 1px solid var(--line); border-radius: 6px; }
.drawing img { display: block; max-width: 100%; margin: auto; height: auto; }
@media (max-width: 40rem) { .drawing.wide img { max-width: 40rem; } }
figcaption { color: var(--faint); font-size: .9rem; margin-top: .4rem; width: 0; min-width: min(100%, 46rem); }
details { margin: 1rem 0; } summary { cursor: pointer; color: var(--faint); }
""".strip()


def _inline(text: str) -> str:
    forms = {"text": "{}", "code": "<code>{}</code>", "bold": "<strong>{}</strong>"}
    marked = "".join(forms[style].format(escape(part, quote=False)) for style, part in spans(text))
    if isinstance(text, Link):
        return f'<a href="{escape(text.file(".html"))}{"#" + _anchor(text.anchor) if text.anchor else ""}">{marked}</a>'
    return marked


def _cell(content: str | Verdict) -> str:
    if isinstance(content, str):
        return _inline(content)
    if content.kind is Kind.NOT_JUDGED:
        return f'<span class="reason">{_inline(verdict_text(content))}</span>'
    name = content.kind.value
    badge = f'<span class="verdict {name.replace(" ", "-")}">{name}</span>'
    if content.words:
        return f'<span class="verdict words {name.replace(" ", "-")}">{_inline(content.words)}</span>'
    if not content.reason:
        return badge
    text = f'{badge} <span class="reason">{_inline(content.reason)}</span>'
    return f'<span class="short">{text}</span>' if len(content.reason) < _SHORT_REASON else text


def _anchor(heading: str) -> str:
    return re.sub(r"[^\w.]+", "-", heading).strip("-")


def _data_cell(cell: str | Verdict, numeric: bool) -> str:
    if not numeric:
        return f"<td>{_cell(cell)}</td>"
    words = isinstance(cell, str) and len(cell) > _LONGEST_NUMBER
    # A narrow cell may wrap before an interval, but not inside it.
    content = re.sub(r"\[[^\]<]*\]", lambda bounds: bounds[0].replace(" ", "\N{NO-BREAK SPACE}"), _cell(cell))
    content = re.sub(r"\[[^\]<]*\][^<]*", r'<span class="reason">\g<0></span>', content)
    return f'<td class="number{" text" if words else ""}">{content}</td>'


def _row(row: Row, table: Table, anchors: frozenset[str]) -> str:
    classes = ("measured" if row.measured else "unmeasured") + (" strong" if row.strong else "")
    cells = [_data_cell(cell, i in table.numeric) for i, cell in enumerate(row.cells)]
    if row.cells[0] in anchors:
        cells[0] = f'<td><a href="#{row.cells[0]}">{row.cells[0]}</a></td>'
    return f'<tr class="{classes}">{"".join(cells)}</tr>'


def _table(table: Table, anchors: frozenset[str]) -> str:
    table, footnote = with_footnote(table)
    below = f'<small class="reason">{footnote}</small>' if footnote else ""
    header = "".join(
        f'<th class="number">{_inline(column)}</th>' if i in table.numeric else f"<th>{_inline(column)}</th>"
        for i, column in enumerate(table.columns)
    )
    rows = "\n".join(_row(row, table, anchors) for row in table.rows)
    return (
        f'<div class="table"><table data-table="{escape(table.id)}"><caption><span>{_inline(table.title)}</span>'
        f"</caption>\n<thead><tr>{header}</tr></thead>\n<tbody>\n{rows}\n</tbody></table>{below}</div>"
    )


def _embedded(svg: bytes) -> str:
    return f"data:image/svg+xml;base64,{base64.b64encode(svg).decode()}"


def _figure(figure: Figure, root: str) -> str:
    source = escape(f"{root}{FIGURE_FOLDER}/{figure.name}.svg") if root else _embedded(figure.svg)
    image = f'<img alt="{escape(figure.description)}" src="{source}">'
    if figure.wide:
        image = f'<picture><source media="(min-width: 60rem)" srcset="{_embedded(figure.wide())}">{image}</picture>'
    width = re.search(rb'width="(\d+)', figure.svg)
    classes = "drawing wide" if width and int(width[1]) > _WIDE_POINTS else "drawing"
    return f'<figure><div class="{classes}">{image}</div><figcaption>{_inline(figure.caption)}</figcaption></figure>'


def _contents(blocks: Iterable[Block]) -> str:
    sections = [block.text for block in blocks if isinstance(block, Heading) and block.level == 2]
    links = "\n".join(f'<a href="#{_anchor(text)}">{_inline(text)}</a>' for text in sections)
    return f"<nav>\n{links}\n</nav>"


def _block(block: Block, anchors: frozenset[str], root: str) -> str:
    match block:
        case Heading(level, text):
            return f'<h{level} id="{_anchor(text)}">{_inline(text)}</h{level}>'
        case Question(text):
            return f'<p class="question">{_inline(text)}</p>'
        case Paragraph(text):
            return f"<p>{_inline(text)}</p>"
        case Bullets(items):
            return "<ul>\n" + "\n".join(f"<li>{_inline(item)}</li>" for item in items) + "\n</ul>"
        case Table():
            return _table(block, anchors)
        case Figure():
            return _figure(block, root)
        case Listing(lines):
            return "<pre>" + "\n".join(escape(plain(line)) for line in lines) + "</pre>"
        case Details(summary, blocks):
            return f"<details><summary>{_inline(summary)}</summary>\n{_join(blocks, anchors, root)}\n</details>"


def _join(blocks: Iterable[Block], anchors: frozenset[str], root: str) -> str:
    """`anchors`: headings that a table's first column may name, and then leads to."""
    return "\n".join(_block(block, anchors, root) for block in blocks)


def render_html(title: str, blocks: Sequence[Block], root: str = "") -> str:
    """`root`: the way from the page to the report's folder. A page in that folder holds its figures."""
    anchors = frozenset(
        block.text for block in blocks if isinstance(block, Heading) and _anchor(block.text) == block.text
    )
    opening = Paragraph | Bullets | Command
    first = next((i for i, block in enumerate(blocks) if not isinstance(block, opening) and i), len(blocks))
    page = "\n".join([_join(blocks[:first], anchors, root), _contents(blocks), _join(blocks[first:], anchors, root)])
    return (
        '<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">\n'
        '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
        f"<title>{escape(title)}</title>\n<style>\n{_STYLE}\n</style>\n</head>\n<body>\n{page}\n</body>\n</html>\n"
    )
