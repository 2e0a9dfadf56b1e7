"""The three short tables that open the page of a user's study. Its groups' full tables have the other rows."""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from prl.study.quantities import TRAFFIC_KINDS
from prl.study.problem.request import is_of_a_problem
from plots.pages.standard import tables
from plots.pages.standard.groups import Cell, Group
from plots.pages.standard.notes import titles
from plots.pages.standard.tables import Column, estimate_column
from plots.render.blocks import Block, Paragraph, Row, Table
from plots.render.formats import NOTHING, figure_of, number, percent, whole, with_interval
from plots.render.text import literal
from prl.modes import FIVE_MODES

_FIVE = list(FIVE_MODES.values())
_REASON_LETTERS = 400
_BYTES = tuple(f"{kind}_bytes" for kind in TRAFFIC_KINDS)


class AmongTables(Paragraph):
    """A paragraph that replaces a table or explains its marks. The terminal prints it with the tables."""


def _kilobytes(cell: Cell) -> str:
    sizes = [cell.estimates[name].value for name in _BYTES if name in cell.estimates]
    return number(sum(sizes) / 1e3) if sizes else NOTHING


def _share(heading: str, comparison: str) -> Column:
    return estimate_column(heading, comparison, lambda share: percent(share.value))


_SPEED = (
    estimate_column("steps/s", "throughput", lambda speed: whole(speed.value)),
    estimate_column("speedup", "speedup", with_interval),
    _share("efficiency", "efficiency"),
    ("runs", lambda cell: whole(len(cell.runs))),
)
_LEARNING = (
    estimate_column("steps", "held_steps", tables.whole_with_interval),
    estimate_column("seconds", "held_seconds", figure_of),
    estimate_column("seeds that held it", "held_share", tables.held_seeds),
    estimate_column("final return", "last_return", with_interval),
    estimate_column("final error", "last_error", with_interval),
)
_TRAFFIC = (
    ("kB per iteration", _kilobytes),
    _share("transfer", "transfer_share"),
    _share("waiting", "waiting_share"),
    estimate_column("kB of thread gradients", "thread_gradient_bytes", lambda size: number(size.value / 1e3)),
    _share("as reported", "reported_communication_share"),
)


@dataclass(frozen=True)
class _Part:
    name: str
    subject: str
    columns: Sequence[Column]
    cells: list[tuple[Group, Cell]]
    full_tables: tuple[str, ...]  # the full tables whose caveat letters this summary repeats


def _absent_modes(group: Group) -> list[Cell]:
    """Empty rows for those of FIVE_MODES that a study of `prl reproduce --env` lacks."""
    labels = {cell.label for cell in group.cells}
    if "serial" not in labels or not is_of_a_problem(group.records.plan["studies"][group.study]["source"]):
        return []
    return [Cell("", label, 1, 1, {}, {}, {}, None) for label in _FIVE if label not in labels]


def _speedup(groups: Sequence[Group]) -> _Part:
    timed = [group for group in groups if group.having("throughput")]
    timed = [group for group in timed if group.shows_speed or group.commands or group.having("speedup")]
    cells = [(group, cell) for group in timed for cell in group.cells]
    cells += [(group, cell) for group in timed[:1] for cell in _absent_modes(group)]
    baselines = {cell.title for group in timed if group.having("speedup") for cell in group.baselines}
    subject = "steps/s"
    if baselines:
        subject += f" relative to {literal(baselines.pop()) if len(baselines) == 1 else 'the baseline of each row'}"
    return _Part("Speedup", subject, _SPEED, cells, ("speedup",))


def _convergence(groups: Sequence[Group]) -> _Part:
    cells = [(group, cell) for group in groups for cell in group.having("held_share", "last_return", "last_error")]
    targets = {cell.target for _, cell in cells if "held_share" in cell.estimates}
    subject = "the mean result at the end of a training"
    if targets:
        target = f"a return of {targets.pop():g}" if len(targets) == 1 else "each row's target"
        subject = f"median steps and seconds of training until {target} is held"
    marked = ("final_return", "steps_to_target", "seconds_to_target")
    is_timed = any("held_seconds" in cell.estimates for _, cell in cells)
    return _Part("Convergence", subject, _LEARNING, cells, marked if is_timed else marked[:2])


def _communication(groups: Sequence[Group]) -> _Part:
    comparisons = (*_BYTES, "thread_gradient_bytes", "reported_communication_share")
    cells = [(group, cell) for group in groups for cell in group.having(*comparisons)]
    subject = "what worker 0 sends and receives, and shares of its time"
    if all(cell.is_command for _, cell in cells):
        subject = "its share of the time"
    return _Part("Communication", subject, _TRAFFIC, cells, ("communication",))


def _chosen(part: _Part, answer: str, most_rows: int) -> list[tuple[Group, Cell]]:
    """Selects the rows: first those named in `answer`, then each mode's largest worker count that fits the cores."""
    groups = list(dict.fromkeys(group.name for group, _ in part.cells))
    by_size = sorted(part.cells, key=lambda row: (bool(row[1].runs), not row[1].oversubscribed, row[1].workers))
    largest = {(group.name, cell.label): cell for group, cell in by_size}

    def place(row: tuple[Group, Cell]) -> tuple[int, int]:
        group, cell = row
        return groups.index(group.name), _FIVE.index(cell.label) if cell.label in _FIVE else len(_FIVE)

    def importance(row: tuple[Group, Cell]) -> tuple[float, ...]:
        group, cell = row
        is_named = group.name == groups[0] and f"**{literal(cell.title)}" in answer
        is_main = cell is largest[group.name, cell.label] or cell in group.baselines
        speedup = cell.estimates["speedup"].value if "speedup" in cell.estimates else 0.0
        return not is_named, not is_main, *place(row), -speedup

    kept = {id(cell) for _, cell in sorted(part.cells, key=importance)[:most_rows]}
    return sorted((row for row in part.cells if id(row[1]) in kept), key=place)


def _marks(part: _Part, group: Group, cell: Cell) -> list[str]:
    tables_of_cell = part.full_tables if cell.runs else ()
    return list(dict.fromkeys(letter for table in tables_of_cell for letter in tables.marks(group, table, cell)))


def _table(part: _Part, chosen: Sequence[tuple[Group, Cell]]) -> Table:
    measured = [cell for _, cell in chosen if cell.runs]
    columns = [(heading, text) for heading, text in part.columns if any(text(cell) != NOTHING for cell in measured)]
    sizes = tables.size_columns(measured)
    has_sections = len({group.name for group, _ in chosen}) > 1
    rows = []
    for index, (group, cell) in enumerate(chosen):
        if has_sections and (index == 0 or group is not chosen[index - 1][0]):
            rows.append(Row((literal(group.title), *("" for _ in (*sizes, *columns))), strong=True))
        letters = ", ".join(_marks(part, group, cell))
        label = literal(cell.label) + (f" ({letters})" if letters else "")
        counts = [text(cell) if cell.name else NOTHING for _, text in sizes]
        figures = ["not run", *(NOTHING for _ in columns[1:])]
        if cell.runs:
            figures = [tables.clear_interval(text(cell)) for _, text in columns]
        rows.append(Row((label, *counts, *figures)))
    title = f"{part.name}: {part.subject}"
    if not has_sections and chosen[0][0].scaling == "weak":
        title += ", in weak scaling"
    if len(chosen) < len(part.cells):
        title += f" ({len(chosen)} of {len(part.cells)} rows)"
    headings = ("configuration", *(heading for heading, _ in (*sizes, *columns)))
    numeric = frozenset(range(1, len(headings)))
    return Table(f"summary.{part.name.lower()}", title, headings, tuple(rows), numeric, with_intervals=numeric)


def summary_blocks(groups: Sequence[Group], answer: str, most_rows: int) -> list[Block]:
    """The tables, and then what their marks mean. The second and third table have about half of `most_rows`."""
    blocks: list[Block] = []
    letters: list[str] = []
    for part in (_speedup(groups), _convergence(groups), _communication(groups)):
        chosen = _chosen(part, answer, most_rows if part.name == "Speedup" else most_rows // 2 + 1)
        blocks.append(_table(part, chosen) if chosen else AmongTables(f"**{part.name}** was not measured."))
        letters += [letter for row in chosen for letter in _marks(part, *row)]
    legend = [f"({letter}) marks {meaning}." for letter, meaning in tables.MARKS.items() if letter in letters]
    if any(
        "[" in str(text) for block in blocks if isinstance(block, Table) for row in block.rows for text in row.cells
    ):
        legend.insert(0, "Unmarked brackets hold 95 % intervals.")
    return [*blocks, AmongTables(" ".join(legend))] if legend else blocks


def why_not_run(groups: Sequence[Group]) -> Iterator[str]:
    """Sentences that name the configurations without runs, one for each group and reason."""
    by_reason = defaultdict(list)
    for group in groups:
        for cell in group.cells:
            if not cell.runs:
                reason = group.records.missing.get(cell.name, "no record").rstrip(".")
                by_reason[group.title, reason].append(cell)
    for (title, reason), cells in by_reason.items():
        where = f" in {literal(title)}" if len(groups) > 1 else ""
        yield f"Not run{where}: {titles(cells)}. The reason: {textwrap.shorten(reason, _REASON_LETTERS)}."
    for group in groups[:1]:
        if group.records.plan.get("gpus") == [] and any(cell.label == "GPU" for cell in _absent_modes(group)):
            yield "The GPU was not run, because this machine has none."
