"""A table as LaTeX floats that fit a page: long text wraps, a wide table shrinks, and a long one is continued."""

from __future__ import annotations

import re
import textwrap

from plots.render.blocks import Row, Table
from plots.render.footnote import with_footnote
from prl.report.render.latex_text import inline
from plots.render.text import plain
from plots.verdicts import Verdict

# Widths are counted in characters. The text of a one-column paper takes about this many in a small font.
_PAGE_WIDTH = 90
_COLUMN_GAP = 2
_NARROWEST_TEXT = 16
_EM_PER_CHARACTER = 0.52
_LINES_PER_FLOAT = 42
_INTERVAL = re.compile(r"\[[^\[\],]*\d[^\[\]]{0,28}\]( %)?|\d %|> \d")
_NO_BREAK = "\N{NO-BREAK SPACE}"


def _text(cell: str | Verdict) -> str:
    """A line may break before an interval, but not inside it."""
    text = cell.short() if isinstance(cell, Verdict) else cell
    return _INTERVAL.sub(lambda found: found[0].replace(" ", _NO_BREAK), text)


def _widths(columns: list[list[str]], numeric: frozenset[int]) -> list[int]:
    """Returns the widths of columns whose first entries are headings. Headings wrap first, then the widest columns."""
    widths = [max(map(len, column)) for column in columns]
    room = _PAGE_WIDTH - _COLUMN_GAP * len(columns)
    whole_cells = []
    whole_words = []
    for index, (heading, *cells) in enumerate(columns):
        longest_word = max(len(word) for text in (heading, *cells) for word in text.split(" "))
        longest_cell = max([longest_word, *map(len, cells)])
        whole_cells.append(longest_cell)
        is_prose = index not in numeric or longest_cell > 2 * _NARROWEST_TEXT
        whole_words.append(max(longest_word, _NARROWEST_TEXT) if is_prose else longest_word)
    for least in (whole_cells, whole_words):
        while sum(widths) > room:
            can_narrow = [index for index, width in enumerate(widths) if width > least[index]]
            if not can_narrow:
                break
            widths[max(can_narrow, key=widths.__getitem__)] -= 1
    return widths


def _column_type(column: list[str], width: int, numeric: bool) -> str:
    if max(map(len, column)) <= width:
        return "r" if numeric else "l"
    alignment = r"\raggedleft" if numeric else r"\raggedright"
    return rf">{{{alignment}\arraybackslash}}p{{{(width + 1) * _EM_PER_CHARACTER:.1f}em}}"


def _height(row: Row, widths: list[int]) -> int:
    wrapped = (textwrap.wrap(plain(_text(cell)), width or 1) for cell, width in zip(row.cells, widths, strict=False))
    return max([1, *map(len, wrapped)])


def _pages(table: Table, widths: list[int]) -> list[list[Row]]:
    room = _LINES_PER_FLOAT - _height(Row(table.columns), widths) - len(table.title) // _PAGE_WIDTH
    pages: list[list[Row]] = [[]]
    used = 0
    for row in table.rows:
        height = _height(row, widths)
        if used and used + height > room:
            pages.append([])
            used = 0
        pages[-1].append(row)
        used += height
    return pages


def _line(row: Row, columns: int) -> str:
    cells = [inline(_text(cell)).replace(_NO_BREAK, "~") for cell in row.cells[:columns]]
    if row.strong:
        cells[0] = rf"\textbf{{{cells[0]}}}"
    return " & ".join(cells) + r" \\"


def render_latex(table: Table, label: str) -> str:
    r"""A file for \input. A paper refers to the table as \ref{tab:LABEL}."""
    table, footnote = with_footnote(table)
    header = Row(table.columns)
    columns: list[list[str]] = [[] for _ in table.columns]
    for row in (header, *table.rows):
        for column, cell in zip(columns, row.cells, strict=False):
            column.append(plain(_text(cell)))
    widths = _widths(columns, table.numeric)
    types = [_column_type(column, widths[index], index in table.numeric) for index, column in enumerate(columns)]
    lines = [r"% The preamble needs \usepackage{array,booktabs,graphicx}."]
    caption = rf"\caption{{{inline(table.title)}}}\label{{tab:{label}}}"
    # In a paper with two columns, the starred float spans both.
    is_wide = sum(widths) + _COLUMN_GAP * len(widths) > 0.6 * _PAGE_WIDTH
    environment = "table*" if is_wide else "table"
    for rows in _pages(table, widths):
        lines += [
            rf"\begin{{{environment}}}",
            r"\centering",
            caption,
            r"\smallskip\small\setlength{\tabcolsep}{4pt}",
            r"\resizebox{\ifdim\width>\linewidth\linewidth\else\width\fi}{!}{%",
            rf"\begin{{tabular}}{{@{{}}{' '.join(types)}@{{}}}}",
            r"\toprule",
            _line(header, len(columns)),
            r"\midrule",
            *(_line(row, len(columns)) for row in rows),
            r"\bottomrule",
            r"\end{tabular}}",
        ]
        if footnote:
            lines.append(rf"\par\smallskip {inline(footnote)}")
        lines.append(rf"\end{{{environment}}}")
        caption = r"\tablename~\thetable, continued\par"
    return "\n".join(lines) + "\n"
