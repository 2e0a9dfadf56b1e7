"""The headline on several machines, as one table that begins with the fastest."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from prl.study.planning.quick import HEADLINE_GROUP, STOPWATCH_STUDY
from prl.study.running.freshness import RecordError
from plots.pages.standard.groups import Group
from plots.pages.standard.whole_runs import ranked_rows, seconds_of
from plots.pages.stopwatch import timed_trainings
from prl.report.records import RecordSet, load_records
from prl.report.records.archive import records_in, unpacked
from prl.report.records.lazy_record import read_lazily
from plots.render.blocks import Row, Table
from plots.render.formats import NOTHING, tenths
from plots.render.text import literal

THIS_RUN = "this run"
STORED_STOPWATCH = Path(__file__).resolve().parents[2] / "results" / "reference" / STOPWATCH_STUDY
_COLUMNS = ("machine", "cores", "serial seconds", "best seconds", "speedup", "digest", "best mode", "commit")
_HASH_LETTERS = 8


def cpu_name(records: RecordSet) -> str:
    """The CPU with its instruction set, since virtual machines give several generations the same name."""
    cpu = re.sub(r"\((R|TM)\)| Processor\b", "", records.plan["machine"]["cpu"])
    return ", ".join(filter(None, [cpu, records.plan["build"].get("instruction_set")]))


def headline_of(records: RecordSet) -> Group | None:
    """The headline's rows, or None if its serial run was not timed."""
    groups = [group for group in timed_trainings(records) if group.name == HEADLINE_GROUP]
    return next(filter(ranked_rows, groups), None)


def stored_headlines(paths: Iterable[Path], ours: Group) -> list[tuple[str, Group]]:
    """The headlines of other runs, each with its CPU's name. A run that is missing or damaged is left out."""
    found = []
    for path in filter(Path.exists, paths):
        with suppress(RecordError), unpacked(records_in(path)) as folder:
            theirs = headline_of(load_records(folder, read_lazily))
            if theirs and theirs.cells[0].record["started_at"] != ours.cells[0].record["started_at"]:
                found.append((theirs.records.plan["machine"]["cpu"], theirs))
    return found


def _row(name: str, group: Group) -> Row:
    serial = group.cells[0]
    best = ranked_rows(group)[0]
    cells = (
        literal(name),
        str(group.records.usable_cores),
        tenths(seconds_of(serial)),
        tenths(seconds_of(best)),
        f"{seconds_of(serial) / seconds_of(best):.2f}",
        literal(serial.record.get("parameters_digest", NOTHING)[:_HASH_LETTERS]),
        literal(best.label),
        literal(serial.record["provenance"].get("commit", NOTHING)[:_HASH_LETTERS]),
    )
    return Row(cells, strong=name == THIS_RUN)


def ranking_table(headlines: Iterable[tuple[str, Group]], labels: Mapping[str, str] | None = None) -> Table:
    """The CSV file has the headlines' own names. The page shows a name's label, or else the CPU."""
    shown = {THIS_RUN: THIS_RUN, **(labels or {})}
    ranked = sorted(headlines, key=lambda entry: seconds_of(ranked_rows(entry[1])[0]))
    title = f"{literal(ranked[0][1].title)} on each machine. Equal digests mean bitwise the same serial weights"
    data = Table("headline", title, _COLUMNS, tuple(_row(*entry) for entry in ranked), frozenset({1, 2, 3, 4}))
    rows = tuple(_row(shown.get(name, cpu_name(group.records)), group) for name, group in ranked)
    return replace(data, rows=rows, data=data)
