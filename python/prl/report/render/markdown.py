"""Markdown, in which every page is written once. HTML and the terminal's text are made from it.

Raw HTML is off. The only tags are the lines that open and close a fold, and escaped text cannot contain those.
"""

from __future__ import annotations

import html
import re
from collections.abc import Callable

from markdown_it import MarkdownIt
from markdown_it.rules_block import StateBlock
from markdown_it.token import Token

from prl.report.tables import Table, Text, layout_of

_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028\u2029]+")
# An underscore within a word, and brackets that no link follows, are no markup.
_SPECIAL = re.compile(r"[\\`*<~$]|(?<![^\W_])_|_(?![^\W_])|&(?=#?\w+;)|(?<=\])[(:]")
# Text may stand first in a line, where it must not open a heading, a quotation, a list or a rule.
_OPENING = re.compile(r"^(\d+(?=[.)](?: |$))|(?=[#>=]|[-+](?!\d)))")
_FOLD = re.compile(r"<details><summary>([^<]*)</summary>|</details>")


def one_line(text: object) -> str:
    return _CONTROL.sub(" ", str(text))


def escaped(text: object) -> str:
    """The text as Markdown that shows exactly this text."""
    return _OPENING.sub(r"\1\\", _SPECIAL.sub(r"\\\g<0>", one_line(text)).lstrip())


def link_text(text: object) -> str:
    return re.sub(r"[\[\]]", r"\\\g<0>", escaped(text))


def _longest_backticks(text: str) -> str:
    return max(re.findall("`+", text), default="")


def code_span(text: object) -> str:
    line = one_line(text)
    inner = _longest_backticks(line)
    return f"`{inner} {line} {inner}`" if inner else f"`{line}`"


def code_block(text: str, language: str) -> str:
    # A tab may be part of a command in a study file.
    lines = "\n".join("\t".join(map(one_line, line.split("\t"))) for line in text.splitlines())
    fence = "```" + _longest_backticks(lines)
    return f"{fence}{language}\n{lines}\n{fence}"


def prose(text: str) -> str:
    """A study file's sentence, whose only markup is `code`."""
    written = ""
    for index, part in enumerate(re.split("`([^`]+)`", text)):
        if index % 2:
            written += code_span(part)
        else:
            written += " " * bool(written and part.startswith(" ")) + escaped(part)
    return written


def fold(summary: str, body: str) -> str:
    return f"<details><summary>{html.escape(one_line(summary), quote=False)}</summary>\n\n{body}\n\n</details>"


def anchor(heading: str) -> str:
    """The id of a heading, as GitHub makes it."""
    return re.sub(r"[^\w-]", "", heading.lower().replace(" ", "-"))


def table_markdown(table: Table, title: str, inline: Callable[[Text], str]) -> str:
    """`title` is Markdown, and `inline` makes that of a cell."""
    layout = layout_of(table)
    lines = [list(map(inline, layout.headings)), ["---:" if is_right else "---" for is_right in layout.flush_right]]
    for row, is_strong in zip(layout.rows, layout.strong, strict=True):
        cells = list(map(inline, row))
        if is_strong:
            cells[0] = f"**{cells[0].strip()}**"
        lines.append(cells)
    grid = "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |" for line in lines)
    return "\n\n".join(filter(None, [title and f"**{title}**", grid, escaped(" ".join(layout.notes))]))


def _fold_rule(state: StateBlock, line: int, end: int, is_silent: bool) -> bool:
    found = _FOLD.fullmatch(state.src[state.bMarks[line] : state.eMarks[line]])
    if found and not is_silent:
        token = state.push("fold_close" if found[1] is None else "fold_open", "details", 0)
        token.content = html.unescape(found[1] or "")
        state.line = line + 1
    return bool(found)


def parser() -> MarkdownIt:
    markdown = MarkdownIt("commonmark", {"html": False}).enable("table")
    markdown.block.ruler.before("paragraph", "fold", _fold_rule)
    return markdown


def text_of(inline: Token) -> str:
    """What an inline token shows, without markup and pictures."""
    parts = (
        " " if child.type == "softbreak" else child.content for child in inline.children or () if child.tag != "img"
    )
    return "".join(parts)


def plain(markdown: str) -> str:
    """What a line of Markdown shows."""
    return "".join(map(text_of, parser().parseInline(markdown)))
