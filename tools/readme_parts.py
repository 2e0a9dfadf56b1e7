"""The tables and figures of the README's and the manual's generated parts (tools/readme.py)."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

from prl.records import Record
from prl.report import numbers
from prl.report.estimates.measured import Measured
from prl.report.figures import Figure
from prl.report.pages import screen_text
from prl.report.records.archive import unpacked
from prl.report.results import Results, StudyResults
from prl.report.standard.figures import learning_figure
from prl.report.standard.groups import groups_of
from prl.report.tables import Cell, Row, Table, number_in
from prl.study.running.freshness import read_json

ROOT = Path(__file__).resolve().parents[1]
_REFERENCE = ROOT / "results/reference"
# The folder is named after the machine that measured the libraries last.
COMPARE_SAMPLES = next(_REFERENCE.glob("compare-*"), _REFERENCE / "compare-MACHINE")
_ADVICE = _REFERENCE / "bench-amd-epyc-avx2-2-cores/advice-example.json"
_QUICK_WIDTH = 80
_MOST_WORKERS = 16
_SEED_ROWS = ("serial", "all-reduce", "Stable-Baselines3")


def quick_ending(results: Results) -> str:
    """The headline and the last line, as that quick run printed them."""
    return screen_text("readme/quick_ending", {"results": results}, _QUICK_WIDTH)


def _without_interval(cell: Cell) -> Cell:
    found = number_in(cell)
    return cell if found is None else replace(found, shows_interval=False)


def excerpt(table: Table, columns: Sequence[str], headings: Sequence[str] = ()) -> Table:
    """Some of a table's columns without their intervals, perhaps under new headings."""
    cells = zip(*(map(_without_interval, table.column(heading)) for heading in columns), strict=True)
    return Table(table.id, headings or columns, list(map(Row, cells)))


def ppo_speedups(study: StudyResults) -> Table:
    """The parallel rows of the PPO document's table of speedups, and the last row of its table of scaling."""
    speedup, scaling = study.item("speedup"), study.item("scaling")
    assert isinstance(speedup, Table) and isinstance(scaling, Table)
    columns = ["workers", "speedup, reported", "speedup, reconstruction", "speedup, prl"]
    rows = excerpt(speedup, ["configuration", *columns]).rows[1:]
    largest = excerpt(scaling, columns).rows[scaling.column("workers").index(_MOST_WORKERS)]
    headings = ["configuration", "workers", "reported", "our reconstruction", "prl"]
    return Table("speedup", headings, [*rows, Row(["distributed PPO", *largest.cells])])


@cache
def comparisons(folder: Path = COMPARE_SAMPLES) -> list[Record]:
    """The samples of `make compare ONLY=selection`. Raises ValueError unless all are of one commit and one machine."""
    with unpacked(folder) as files:
        documents = [read_json(path, "comparison") for path in sorted(files.glob("selection.*.json"))]
    origins = {(document["build"]["commit"], document["machine"]["cpu"]) for document in documents}
    if len(origins) != 1:
        raise ValueError(f"{folder} must have the samples of one commit on one machine: measure all rows again")
    return documents


def _speedup(line: Record) -> Measured | None:
    if line["value"] is None:
        return None
    low, high = line["interval"] or (math.nan, math.nan)
    return Measured(line["value"], low, high, line["n"], id=f"{line['peer']}: {line['work']}")


def library_speedups() -> dict[str, Measured]:
    """By their ids, which have the form 'LIBRARY: WORK'."""
    speedups = (_speedup(line) for document in comparisons() for line in document["lines"])
    return {speedup.id: speedup for speedup in speedups if speedup}


def libraries_table() -> Table:
    rows = []
    for line in (line for document in comparisons() for line in document["lines"]):
        library = ", ".join(filter(None, [line["peer"], line["peer_variant"]]))
        speedup = numbers.number(_speedup(line))
        figure: Cell = f"{speedup} ({line['caveat']})" if line["caveat"] else speedup
        rows.append(Row([line["work"], library, line["own"], line["other"], figure, line["n"], line["own_variant"]]))
    rows.sort(key=lambda row: str(row.cells[0]))
    columns = ["work", "compared with", "prl, steps/s", "library, steps/s", "prl's speedup", "pairs", "prl's mode"]
    return Table("libraries", columns, rows)


def library_versions(document: Record) -> dict[str, str]:
    """Of the other library's packages, or {} if it did not run."""
    for entrant in document["entrants"]:
        if entrant["side"] == document["peer"] and entrant["samples"]:
            return dict(entrant["samples"][0]["versions"])
    return {}


def advice() -> Record:
    return read_json(_ADVICE, "advice")


def seeds_figure(stopwatch: Results) -> bytes:
    """The SVG file of the return on HalfCheetah, from the stopwatch's rows that have many seeds."""
    (group,) = (group for group in groups_of(stopwatch.studies["stopwatch"]) if group.name == "cheetah_seeds")
    cells = tuple(cell for cell in group.cells if cell.name.partition("-")[2] in _SEED_ROWS)
    return Figure("stopwatch", partial(learning_figure, replace(group, cells=cells))).files()["figures/stopwatch.svg"]
