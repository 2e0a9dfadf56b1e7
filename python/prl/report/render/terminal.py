"""A page's Markdown as text for a terminal. Figures and folds are left out, and commands are never wrapped."""

from __future__ import annotations

import io
import textwrap

from markdown_it.tree import SyntaxTreeNode
from rich import box
from rich.console import Console
from rich.table import Table as Grid
from rich.text import Text

from prl.report.render.html import unbroken
from prl.report.render.markdown import parser, text_of

WIDTH = 100
_RULE_BELOW_HEADINGS = box.Box("    \n    \n -- \n    \n    \n    \n    \n    \n", ascii=True)
# rich and textwrap break lines at any white space, also at a no-break space.
_GLUE = "\N{SYMBOL FOR SPACE}"
_NARROWEST_TEXT = 14


def _text(node: SyntaxTreeNode) -> str:
    text = " ".join(text_of(part.token) for part in node.walk() if part.type == "inline" and part.token)
    return unbroken(text).replace("\N{NO-BREAK SPACE}", _GLUE)


def _wrapped(text: str, width: int, first: str = "") -> str:
    wrapper = textwrap.TextWrapper(width, first, " " * len(first), break_long_words=False, break_on_hyphens=False)
    return wrapper.fill(text)


def _column_widths(columns: list[list[str]], room: int) -> list[int]:
    """Headings wrap first, and then the widest columns. No word is cut, even if the table then is too wide."""
    widths = [max(map(len, column)) for column in columns]
    words = [max(len(word) for text in column for word in text.split(" ")) for column in columns]
    cells = [max([word, *map(len, column[1:])]) for word, column in zip(words, columns, strict=True)]
    readable = [max(word, _NARROWEST_TEXT) for word in words]
    for least in (cells, readable, words):
        while sum(widths) > room and (wider := [index for index, width in enumerate(widths) if width > least[index]]):
            widths[max(wider, key=widths.__getitem__)] -= 1
    return widths


def _grid(columns: list[list[str]], flush_right: list[bool], width: int) -> str:
    """A table that is too wide becomes two, which both begin with the rows' names."""
    gaps = 2 * (len(columns) - 1)
    widths = _column_widths(columns, width - gaps)
    if sum(widths) + gaps > width and len(columns) > 2:
        middle = (len(columns) + 1) // 2
        first = _grid(columns[:middle], flush_right[:middle], width)
        second = _grid([columns[0], *columns[middle:]], [flush_right[0], *flush_right[middle:]], width)
        return f"{first}\n\n{second}"
    grid = Grid(box=_RULE_BELOW_HEADINGS, show_edge=False, pad_edge=False, padding=(0, 1, 0, 0))
    for column, is_right, letters in zip(columns, flush_right, widths, strict=True):
        grid.add_column(
            Text(column[0]), justify="right" if is_right else "left", width=max(1, letters), overflow="fold"
        )
    for row in zip(*(column[1:] for column in columns), strict=True):
        grid.add_row(*map(Text, row))
    written = io.StringIO()
    Console(file=written, width=max(width, sum(widths) + gaps), color_system=None).print(grid)
    return "\n".join(line.rstrip() for line in written.getvalue().splitlines())


def _table(node: SyntaxTreeNode, width: int) -> str:
    headings, *rows = (row.children for part in node.children for row in part.children)
    columns = [list(map(_text, column)) for column in zip(headings, *rows, strict=True)]
    return _grid(columns, ["right" in str(heading.attrs.get("style")) for heading in headings], width)


def _block(node: SyntaxTreeNode, width: int) -> str:
    if node.type == "table":
        return _table(node, width)
    if node.type == "fence":
        return textwrap.indent(node.content.rstrip("\n"), "  ")
    if node.type in ("bullet_list", "ordered_list"):
        return "\n".join(_wrapped(_text(item), width, "- ") for item in node.children)
    return _wrapped(_text(node), width)


def _is_title(node: SyntaxTreeNode) -> bool:
    """Whether the block is a paragraph that is bold as a whole."""
    parts = [part for inline in node.children for part in inline.children if part.type != "text" or part.content]
    return node.type == "paragraph" and [part.type for part in parts] == ["strong"]


def terminal_text(markdown: str, width: int = WIDTH) -> str:
    """A note that follows several tables is printed only once."""
    written = ""
    open_folds = 0
    notes = set()
    previous = SyntaxTreeNode()
    for node in SyntaxTreeNode(parser().parse(markdown)).children:
        open_folds += (node.type == "fold_open") - (node.type == "fold_close")
        if open_folds or not (text := _block(node, width)):
            continue
        if previous.type == "table" and node.type == "paragraph" and not _is_title(node):
            if text in notes:
                continue
            notes.add(text)
        # A table stays with its title, and a command with the sentence that introduces it.
        follows_title = node.type == "table" and _is_title(previous)
        follows_sentence = node.type == "fence" and previous.type == "paragraph"
        if node.type != "fence":
            text = text.replace(_GLUE, " ")
        written += ("\n" if follows_title or follows_sentence else "\n\n") + text
        previous = node
    return written.strip("\n")
