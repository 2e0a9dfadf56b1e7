"""The standard page's tables of overheads, which say why a speedup is below the ideal."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from prl.study.quantities import LOSS_QUANTITIES
from prl.report.estimates.losses import losses_in
from plots.pages.standard.groups import Cell, Group
from plots.pages.standard.table_data import data_table
from plots.pages.standard.tables import Column, baseline_words, estimate_column, fields_of, group_table
from prl.report.records import Record
from plots.render.blocks import Table
from plots.render.cells import Format, number_cell
from plots.render.formats import NOTHING, number, whole
from prl.losses import CAUSE_NAMES, LOSS_NAMES, Losses, actors_wait_for_each_other, largest_cause, remedy, waiting_side
from prl.thread_traits import ACTORS, LEARNER

METHOD = (
    "The ideal speedup is the number of threads that can work at once on the cores. Under serial work, some of them "
    "have nothing to do. Under uneven work, they wait for a slower one. "
    "Transfer is the copying and sending of data, and "
    "synchronisation is the rest of the waiting. Slower work is what the same work takes beyond its time in the serial "
    "run. Where the pairs do not agree on the largest overhead, the two largest are given."
)


def diagnosis(cell: Cell) -> dict[str, object]:
    """The fields that a CSV file has beside the estimates."""
    losses = losses_in(cell.estimates)
    runs = list(cell.runs.values())
    cause = largest_cause(losses, runs)
    option = remedy(cause, runs)
    return {
        "ideal_speedup": losses.ideal,
        "largest_loss": CAUSE_NAMES[cause],
        # A spreadsheet would take a leading hyphen for a formula.
        "option": f"use {option}" if option.startswith("-") else option,
        "waiting_side": waiting_side(runs),
        "largest_is_clear": cell.has_clear_loss,
    }


def largest_loss_words(cell: Cell) -> str:
    """The name of the largest overhead. Idle time also says whether the learner or its actors waited."""
    fields = diagnosis(cell)
    waits = {LEARNER: "the learner waited for its actors", ACTORS: "the actors waited for the learner"}
    if fields["largest_loss"] not in (LOSS_NAMES["serial"], LOSS_NAMES["uneven"]) or not fields["waiting_side"]:
        return str(fields["largest_loss"])
    if actors_wait_for_each_other(list(cell.runs.values())):
        return f"{fields['largest_loss']} (the learner and the actors waited for the slowest actor)"
    return f"{fields['largest_loss']} ({waits[str(fields['waiting_side'])]})"


def _who_waits(cell: Cell) -> str:
    runs = list(cell.runs.values())
    if actors_wait_for_each_other(runs):
        return "all wait for the slowest actor"
    waits = {LEARNER: "the learner waits for the actors", ACTORS: "the actors wait for the learner"}
    return waits.get(waiting_side(runs), NOTHING)


def with_sizes(losses: Losses, runs: Sequence[Record], is_clear: bool) -> str:
    """The largest overhead and its size, and the second one too unless the paired runs agree on the first."""
    first, second, *_ = sorted(losses.sizes, key=losses.sizes.__getitem__, reverse=True)
    text = f"{CAUSE_NAMES[largest_cause(losses, runs)]} ({losses.sizes[first]:z.2f})"
    return text if is_clear else f"{text} and {LOSS_NAMES[second]} ({losses.sizes[second]:z.2f})"


def largest_losses(cell: Cell) -> str:
    return with_sizes(losses_in(cell.estimates), list(cell.runs.values()), cell.has_clear_loss)


def _size_column(heading: str, comparison: str) -> Column:
    return estimate_column(heading, comparison, lambda size: number_cell(size.value, Format(2)))


_IDEAL: Column = ("ideal", lambda cell: whole(losses_in(cell.estimates).ideal))
_SPEEDUP = _size_column("speedup", "speedup")
TEXT_COLUMNS = (("largest loss", largest_losses), ("who waits for whom", _who_waits))
START_UP = estimate_column("start-up (s)", "start_up_seconds", lambda seconds: number(seconds.value, 2))
SIZE_COLUMNS = (_IDEAL, _SPEEDUP, *(_size_column(LOSS_NAMES[loss], name) for loss, name in LOSS_QUANTITIES.items()))
LARGEST_COLUMNS = (_IDEAL, _SPEEDUP, *TEXT_COLUMNS, START_UP)


def with_text_columns(table: Table) -> Table:
    texts = {heading for heading, _ in TEXT_COLUMNS}
    return replace(table, numeric=frozenset(index for index in table.numeric if table.columns[index] not in texts))


def loss_tables(group: Group) -> list[Table]:
    """A table of each row's largest overhead, and a table of the sizes of all overheads."""
    cells = group.with_losses
    if not cells:
        return []
    title = f"The largest overhead of each speedup over {baseline_words(group)}"
    (largest,) = group_table(group, "losses", title, cells, LARGEST_COLUMNS)
    data = data_table([fields_of(group, "losses", cell) | diagnosis(cell) for cell in cells])
    title = "Each speedup and its overheads, which add up to the ideal"
    if any("network" in cell.configuration for cell in cells):
        title += "; transfer includes the hand-over to the module"
    sizes = group_table(group, "loss_sizes", title, cells, SIZE_COLUMNS)
    return [replace(with_text_columns(largest), data=data), *sizes]
