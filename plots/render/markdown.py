"""Blocks as Markdown; figures are files beside it."""

from __future__ import annotations

import re
from collections.abc import Iterable
from html import escape

from plots.render.blocks import Block, Bullets, Details, Figure, Heading, Listing, Paragraph, Table
from plots.render.footnote import with_footnote
from plots.render.text import Link, literal, plain, spans
from plots.verdicts import Verdict

FIGURE_FOLDER = "figures"
# An underscore within a word, and brackets that no link follows, are no markup.
_SPECIAL = re.compile(r"[\\`*<~$]|(?<![^\W_])_|_(?![^\W_])|&(?=#?\w+;)|(?<=\])[(:]")


def _inline(text: str) -> str:
    marked = ""
    for style, part in spans(text):
        escaped = _SPECIAL.sub(r"\\\g<0>", part)
        marked += {"text": escaped, "bold": f"**{escaped}**", "code": f"`{part}`"}[style]
    if isinstance(text, Link):
        anchor = "#" + re.sub(r"[^\w-]", "", text.anchor.lower().replace(" ", "-")) if text.anchor else ""
        return f"[{marked}]({text.file('.md')}{anchor})"
    return marked


def _line(text: str) -> str:
    """Its start must not open a heading, a quotation or a list."""
    return re.sub(r"^(\d+(?=[.)] )|(?=[-+#>]))", r"\1\\", _inline(text).lstrip())


def verdict_text(verdict: Verdict) -> str:
    """The exported files keep their released words for a row that decides nothing."""
    return "context only" if verdict.short() == "beside it" else verdict.short()


def _cell(content: str | Verdict) -> str:
    return _inline(verdict_text(content) if isinstance(content, Verdict) else content).replace("|", "\\|")


def _table(table: Table) -> str:
    table, footnote = with_footnote(table)
    rule = ["---:" if i in table.numeric else "---" for i in range(len(table.columns))]
    lines = [f"**{_inline(table.title)}** <!-- {table.id} -->", "", f"| {' | '.join(map(_cell, table.columns))} |", f"| {' | '.join(rule)} |"]
    for row in table.rows:
        cells = [_cell(cell) for cell in row.cells]
        if row.strong:
            cells[0] = f"**{cells[0]}**"
        lines.append(f"| {' | '.join(cells)} |")
    if footnote:
        lines += ["", footnote]
    return "\n".join(lines)


def _block(block: Block, root: str) -> str:
    match block:
        case Heading(level, text):
            return f"{'#' * level} {_inline(text)}"
        case Paragraph(text):
            return _line(text)
        case Bullets(items):
            return "\n".join(f"- {_line(item)}" for item in items)
        case Table():
            return _table(block)
        case Figure():
            description = re.sub(r"[\[\]]", r"\\\g<0>", _inline(literal(block.description)))
            return f"![{description}]({root}{FIGURE_FOLDER}/{block.name}.svg)\n\n*{_inline(block.caption)}*"
        case Listing(lines, language):
            text = "\n".join(map(plain, lines))
            fence = "```" + max(re.findall("`+", text), default="")
            return f"{fence}{language}\n{text}\n{fence}"
        case Details(summary, blocks):
            return f"<details><summary>{escape(plain(summary))}</summary>\n\n{_join(blocks, root)}\n\n</details>"


def _join(blocks: Iterable[Block], root: str) -> str:
    return "\n\n".join(_block(block, root) for block in blocks)


def render_markdown(blocks: Iterable[Block], root: str = "") -> str:
    """`root`: the way from the page to the report's folder."""
    return _join(blocks, root) + "\n"
