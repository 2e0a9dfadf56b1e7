"""What a report is made of, apart from how it looks: Markdown, HTML and the terminal each render these.

Text may hold `code` and **bold**, nothing else (plots/render/text.py).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace

from plots.verdicts import Verdict


@dataclass(frozen=True)
class Heading:
    level: int
    text: str


@dataclass(frozen=True)
class Paragraph:
    text: str


@dataclass(frozen=True)
class Bullets:
    items: tuple[str, ...]


class Question(Paragraph):
    """What a study asks. This and the next four have fixed places on its page (plots/pages/shape.py)."""


class Answer(Bullets):
    """Sentences that are computed from the records."""


class Recommendation(Paragraph):
    """The mode to use, which precedes the answer's other sentences."""


class Caveat(Paragraph):
    """What a reader must know before trusting the answer."""


class MethodNotes(Bullets):
    """How a study measured."""


@dataclass(frozen=True)
class Row:
    """`measured`: whether it holds figures that were measured here. `strong`: the row that the table is about."""

    cells: tuple[str | Verdict, ...]
    measured: bool = True
    strong: bool = False


@dataclass(frozen=True)
class Table:
    """`numeric`: columns that are set flush right. `with_intervals`: those whose figures may be followed by their interval."""

    id: str
    title: str
    columns: tuple[str, ...]
    rows: tuple[Row, ...]
    numeric: frozenset[int] = field(default_factory=frozenset)
    with_intervals: frozenset[int] = field(default_factory=frozenset)
    data: Table | None = None  # what its CSV file holds instead
    workload: str = ""  # ends its LaTeX label, so that a paper can have the tables of several reports
    explanation: str = ""  # what its LaTeX caption adds for a reader without the page

    def without(self, *starts: str) -> Table:
        """The table without the columns whose headings start with one of `starts`."""
        return self.with_columns([index for index, column in enumerate(self.columns) if not column.startswith(starts)])

    def with_columns(self, kept: Sequence[int]) -> Table:
        """The table with only the columns of these indices, in this order."""
        return replace(
            self,
            columns=tuple(self.columns[index] for index in kept),
            rows=tuple(replace(row, cells=tuple(row.cells[index] for index in kept)) for row in self.rows),
            numeric=frozenset(map(kept.index, self.numeric.intersection(kept))),
            with_intervals=frozenset(map(kept.index, self.with_intervals.intersection(kept))),
        )


def figures_table(name: str, title: str, columns: Sequence[str], rows: Iterable[Row], texts: int = 1) -> Table:
    """All columns hold figures, apart from the first `texts` and the verdict."""
    numeric = (index for index in range(texts, len(columns)) if columns[index] != "verdict")
    return Table(name, title, tuple(columns), tuple(rows), frozenset(numeric))


@dataclass(frozen=True)
class Figure:
    """`name`: of the SVG file; `description`: what it shows, for who cannot see it."""

    name: str
    svg: bytes
    caption: str
    description: str
    # Draws the form for a wide window. Only HTML asks for it, so a figure that stands on no page is drawn once.
    wide: Callable[[], bytes] | None = field(default=None, compare=False)


@dataclass(frozen=True)
class Details:
    """Blocks that a reader opens when wanted."""

    summary: str
    blocks: tuple[Block, ...]


class FilesOnly(Details):
    """Tables and figures that are written to their files, but stand on no page."""


@dataclass(frozen=True)
class Listing:
    """Commands, one a line, or the lines of a file."""

    lines: tuple[str, ...]
    language: str = "sh"


class Command(Listing):
    """A command that belongs to the answer before it, and that the terminal shows too."""


class TableCommand(Listing):
    """The command behind the table before it. It stays with that table, and the terminal shows it too."""


Block = Heading | Paragraph | Bullets | Table | Figure | Details | Listing


def all_blocks(blocks: Iterable[Block], opened: type[Details] = Details) -> Iterator[Block]:
    """The blocks with every fold opened, or every fold of one kind."""
    for block in blocks:
        yield from all_blocks(block.blocks, opened) if isinstance(block, opened) else [block]
