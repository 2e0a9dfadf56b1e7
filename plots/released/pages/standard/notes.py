"""A group's settings and remarks as sentences."""

from collections.abc import Iterator

from plots.pages.standard.groups import Group
from plots.pages.standard.notes import remarks_table, settings_table, titles
from plots.pages.standard.tables import evaluation_gap
from plots.render.formats import NOTHING


def setting(group: Group) -> Iterator[str]:
    table = settings_table([group])
    for name, value in zip(table.columns[1:], table.rows[0].cells[1:], strict=True):
        if value not in (NOTHING, "varies"):
            yield f"The setting '{name}' is {value} in all runs."


def _remarks(group: Group, measured: bool) -> Iterator[str]:
    rows = [row for table in remarks_table(group, lists_missing=False) for row in table.rows]
    return (f"{row.cells[0]}: {row.cells[2]}." for row in rows if row.measured == measured and row.cells[2] != NOTHING)


def speed_notes(group: Group) -> Iterator[str]:
    """All remarks on the configurations that ran, since one table holds those on speed and on learning."""
    return _remarks(group, measured=True)


learning_notes = speed_notes


def missing_runs(group: Group) -> Iterator[str]:
    return _remarks(group, measured=False)


def evaluation_spacing(group: Group) -> Iterator[str]:
    for cell in group.having("held_share"):
        yield f"The evaluations of {titles([cell])} are typically {evaluation_gap(cell)} steps apart."
