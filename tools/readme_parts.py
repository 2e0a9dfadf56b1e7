"""The tables and figures of the README's and the manual's generated parts (tools/readme.py)."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

import numpy as np

from benchmarks.compare.groups import read_measured
from benchmarks.compare.lines import Line as ComparedLine
from plots.front import timed_trainings
from plots.grid_curve import curve_figure, curves_of
from prl.bench.parts.files import PAGE, SAMPLES, files_of_page
from prl.records import Record
from prl.report.estimates.measured import Measured
from prl.report.figures import Figure
from prl.report.figures.canvas import Canvas
from prl.report.figures.curves import Line, Panel, lines_figure
from prl.report.figures.drawing import mode_colour
from prl.report.results import Results
from prl.report.standard.figures import phases_figure
from prl.report.tables import Cell, Row, Table, number_in
from prl.study.quantities import evaluation_returns, evaluation_times
from prl.study.records import describe_machine
from prl.study.records.archive import unpacked
from prl.study.running.freshness import read_json

ROOT = Path(__file__).resolve().parents[1]
_REFERENCE = ROOT / "results/reference"
# The folder is named after the machine that measured the libraries last.
COMPARE_SAMPLES = next(_REFERENCE.glob("compare-*"), _REFERENCE / "compare-MACHINE")
_BENCH_SAMPLES = _REFERENCE / "bench-amd-epyc-avx2-2-cores"
QUICK_RUN = "results/machines/intel-xeon-16-cores-h200.tar.xz"  # the README shows its pictures
_CURVE_POINTS = 200
_SEED_ROWS = ("serial", "all-reduce", "Stable-Baselines3")


def _without_interval(cell: Cell) -> Cell:
    found = number_in(cell)
    return cell if found is None else replace(found, shows_interval=False)


def excerpt(table: Table, columns: Sequence[str], headings: Sequence[str] = ()) -> Table:
    """Some of a table's columns without their intervals, perhaps under new headings."""
    cells = zip(*(map(_without_interval, table.column(heading)) for heading in columns), strict=True)
    return Table(table.id, headings or columns, list(map(Row, cells)))


def named_rows(table: Table) -> list[dict[str, Cell]]:
    """The rows that were run, each as its cells by their headings. Text and whole numbers stay comparable."""
    return [
        {
            heading: cell if isinstance(cell, int) else _without_interval(cell)
            for heading, cell in zip(table.columns, row.cells, strict=True)
        }
        for row in table.measured
    ]


@cache
def comparisons(folder: Path = COMPARE_SAMPLES) -> list[Record]:
    """The samples of `make compare ONLY=selection`. Raises ValueError unless all are of one commit and one machine."""
    with unpacked(folder) as files:
        documents = [read_json(path, "comparison") for path in sorted(files.glob("selection.*.json"))]
    origins = {(document["build"]["commit"], document["machine"]["cpu"]) for document in documents}
    if len(origins) != 1:
        raise ValueError(f"{folder} must have the samples of one commit on one machine: measure all rows again")
    return documents


@cache
def _library_lines() -> list[ComparedLine]:
    with unpacked(COMPARE_SAMPLES) as files:
        return list(read_measured("selection", files).lines)


def library_speedups() -> dict[str, Measured]:
    """By their ids, which have the form 'LIBRARY: WORK'."""
    ratios = {f"{line.peer}: {line.work}": line.ratio for line in _library_lines()}
    return {name: Measured(ratio.value, ratio.low, ratio.high, ratio.n) for name, ratio in ratios.items() if ratio}


def libraries_table() -> Table:
    rows = []
    for line in sorted(_library_lines(), key=lambda line: line.work):
        library = ", ".join(filter(None, [line.peer, line.peer_variant]))
        pairs = line.ratio.n if line.ratio else 0
        rows.append(Row([line.work, library, line.own, line.other, line.ratio, pairs, line.own_variant]))
    columns = ["work", "compared with", "prl, steps/s", "library, steps/s", "prl's speedup", "pairs", "prl's mode"]
    return Table("libraries", columns, rows)


def library_versions(document: Record) -> dict[str, str]:
    """Of the other library's packages, or {} if it did not run."""
    for entrant in document["entrants"]:
        if entrant["side"] == document["peer"] and entrant["samples"]:
            return dict(entrant["samples"][0]["versions"])
    return {}


def advice() -> Record:
    return read_json(_BENCH_SAMPLES / "advice-example.json", "advice")


def _median_return(label: str, runs: Sequence[Record]) -> Line:
    """The band spans the quartiles. A seed keeps its last return, and the line ends when half of them have stopped."""
    curves = [(evaluation_times(run), evaluation_returns(run)) for run in runs]
    start = np.median([times[0] for times, _ in curves])
    end = np.median([times[-1] for times, _ in curves])
    seconds = np.geomspace(start, end, _CURVE_POINTS)
    low, middle, high = np.quantile([np.interp(seconds, *curve) for curve in curves], (0.25, 0.5, 0.75), axis=0)
    return Line(f"{label}, {len(runs)} seeds", mode_colour(label), seconds, middle, band=(low, high))


def _draw_seeds(stopwatch: Results) -> Canvas:
    study = stopwatch.studies["stopwatch"]
    lines = [_median_return(row, study.runs(f"cheetah_seeds-{row}")) for row in _SEED_ROWS]
    target = float(study.definition("cheetah_seeds-serial")["options"]["stop-at-return"])
    across = f"seconds from the launch (logarithmic), on {describe_machine(stopwatch.plan)}"
    return lines_figure([Panel(lines, target, xlabel=across, xscale="log", ylabel="median evaluation return")])


def pictures(quick: Results, stopwatch: Results) -> dict[Path, bytes]:
    """The SVG files of the README and the manual."""
    figures = (
        Figure("modes", partial(phases_figure, timed_trainings(quick)[0])),
        Figure("scaling", partial(curve_figure, curves_of(quick.studies["workers"]))),
        Figure("stopwatch", partial(_draw_seeds, stopwatch)),
    )
    return {ROOT / "docs" / name: content for figure in figures for name, content in figure.files().items()}


def report_of_parts() -> dict[Path, bytes]:
    """The page and the figures that `make bench FILTER=parts` draws from the stored samples."""
    with unpacked(_BENCH_SAMPLES / "parts.tar.xz") as folder:
        files = files_of_page(json.loads((folder / SAMPLES).read_text(encoding="utf-8")))
    return {_REFERENCE / "parts" / name.replace(PAGE, "README.md"): content for name, content in files.items()}
