"""The excerpts of the stored results that the README and the findings show."""

from __future__ import annotations

import re
from dataclasses import replace
from pathlib import Path

from prl.study.planning.quick import SEEDS_STUDY, STOPWATCH_STUDY
from prl.study.running.digest_check import check_digests
from prl.report.estimates.declared import built_in_table
from prl.report.estimates.measured import FAILED_CHECK, Measured
from prl.report.figures.canvas import open_canvas
from prl.report.figures.drawing import GREY, mode_colour
from plots.pages import manual, quick
from plots.pages.headline import answered_tables
from plots.pages.outline import findings
from plots.pages.screen import headline_text
from plots.pages.standard.groups import Group, groups_of
from plots.pages.standard.stopwatch import draw_median_return, use_logarithmic_seconds
from plots.pages.stopwatch import timed_trainings
from prl.report.records import load_records
from prl.report.records.archive import unpacked
from plots.render.blocks import Figure, Row, Table
from plots.render.cells import WithBounds
from plots.render.text import Link
from plots import own_function
from plots.tables.declared import filled_table
from plots.tables.document_table import Answered
from plots.verdicts import Verdict
from plots.verdicts.material import Material, gather

_KNOWN_LIBRARIES = ("Stable-Baselines3", "CleanRL")
_ONLY_IN_THE_REPORT = ("steps/s,", "ms, Ray with", "% of a round,", "seeds of prl", "verdict", "reason")
_SOURCES = {"PyTorch": "our reconstruction", "Ray": "our reconstruction"}
_TRANSFERS = {
    "policy weight synchronisation": "weights, sent to all workers one by one",
    "weights through the object store": "weights, through `ray.put`",
    "trajectory transfer": "trajectories, as arrays",
    "trajectories as lists": "trajectories, as lists",
}
_TITLES = {
    "speedup": "Speedup of PPO over one process",
    "convergence": "Convergence: steps to a return of -200",
    "communication": "Communication: milliseconds in a training iteration, with 8 workers (assumed for the document)",
}
_ESTIMATORS = (
    "prl's columns are the median steps until five evaluations in a row reach -200, and the interquartile mean of the "
    "final returns"
)
_ROWS_ONLY_IN_THE_REPORT = {"speedup": "single-process PPO", "communication": "together"}
_SHORT_HEADINGS = {"serial seconds": "serial, s", "time spent collecting": "time in rollouts and evaluations"}
_SOURCE_LINK = re.compile(r"^\| \[([\w-]+)\]\(\.\./(\S+)\)", re.MULTILINE)
_SEED_ROWS = ("serial", "all-reduce", "Stable-Baselines3")


def quick_output(packed_run: Path) -> str:
    """The headline and the last line, as that quick run printed them. Raises ValueError."""
    with unpacked(packed_run) as folder:
        trainings = timed_trainings(load_records(folder))
        if not trainings:
            raise ValueError(f"{packed_run} has no runs of the headline: store a new run of the quick profile")
        return f"{headline_text(trainings[0])}\n...\n{quick.outcome(check_digests(folder))}"


def seeds_figure(run: Material) -> Figure:
    """The return on HalfCheetah over seconds, from the stopwatch's rows that have many seeds."""
    stopwatch = run.records
    oversubscribed = {estimate.subject for estimate in run.estimates if estimate.oversubscribed}
    with open_canvas(STOPWATCH_STUDY, (9.5, 3.8)) as canvas:
        (axes,) = canvas.panels
        for row in _SEED_ROWS:
            cell = f"{STOPWATCH_STUDY}.cheetah_seeds-{row}"
            seeds = stopwatch.runs[cell].values()
            label = f"{row}, {len(seeds)} seeds"
            if cell in oversubscribed:
                label += " (more threads than cores)"
            draw_median_return(axes, seeds, label, {"color": mode_colour(row)})
        target = timed_trainings(stopwatch)[0].cells[0].target or 0
        axes.axhline(target, color=GREY, linewidth=1, linestyle="dotted", label="target")
        machine = f"{stopwatch.usable_cores} cores of {stopwatch.plan['machine']['cpu']}"
        axes.set(xlabel=f"seconds from the launch, on {machine}", ylabel="median evaluation return")
        use_logarithmic_seconds(axes)
        canvas.legend()
        return canvas.figure("", "The return on HalfCheetah over seconds")


def first_training(stopwatch: Path) -> Group:
    """The first group of a stored run of the study `stopwatch`."""
    run = gather(stopwatch / "records")
    (study,) = run.only
    return groups_of(run.records, study)[0]


def study_findings(stored: Path) -> str:
    """The sentences that open the page of a study that is stored by itself."""
    run = gather(stored / "records")
    (study,) = run.studies
    return " ".join(findings(study.outline, study.name, run.estimates)) if study.outline else ""


def quotable_figures(stored: Path) -> list[Measured]:
    """The figures that sum up a study that is stored by itself."""
    run = gather(stored / "records")
    (study,) = run.studies
    return list(own_function(study, "quotable_figures")(study, run.records))


def _bare(cell: str | Verdict) -> str | Verdict:
    """A figure that failed a check keeps the mark of its interval."""
    if not isinstance(cell, WithBounds):
        return cell
    return f"{cell.figure} ({FAILED_CHECK})" if FAILED_CHECK in cell else cell.figure


def _without_intervals(table: Table) -> Table:
    return replace(table, rows=tuple(replace(row, cells=tuple(map(_bare, row.cells))) for row in table.rows))


def algorithms_table(table: Table, manual_page: Path) -> Table:
    """The short form of a table of algorithms. Each name links to the same source file as in the manual's table."""
    sources = dict(_SOURCE_LINK.findall(manual_page.read_text(encoding="utf-8")))
    rows = []
    for row in _without_intervals(table).rows:
        algorithm = str(row.cells[0])
        rows.append(Row((Link(algorithm, sources[algorithm]), *row.cells[1:])))
    columns = tuple(_SHORT_HEADINGS.get(column, column) for column in table.columns)
    return replace(table, columns=columns, rows=tuple(rows))


def seeds_table(stored: Path) -> Table:
    """The steps to the target in the stored study of many seeds, beside the reported ones."""
    declared = built_in_table(SEEDS_STUDY, f"{SEEDS_STUDY}.steps")
    table = _without_intervals(filled_table(declared, load_records(stored / "records")))
    columns = ("environments", "reported", "prl, mean", "prl, median", "seeds that got there")
    return replace(table, title=f"{_TITLES['convergence']}, held for five evaluations in a row", columns=columns)


def document_table(table: Table) -> Table:
    """A source document's table, whose title says what was measured and whose headings say by whom."""
    short = _without_intervals(table.without(*_ONLY_IN_THE_REPORT))
    if table.id not in _TITLES:
        return short
    if table.id == "convergence":
        return replace(short, title=f"{_TITLES[table.id]}. {_ESTIMATORS}")
    omitted = _ROWS_ONLY_IN_THE_REPORT.get(table.id)
    rows = [row for row in short.rows if row.cells[0] != omitted]
    if table.id == "communication":
        cells = {row.cells[0]: row.cells[1:] for row in rows}
        rows = [Row((words, *cells[label])) for label, words in _TRANSFERS.items() if label in cells]
    short = replace(short, rows=tuple(rows))
    sources = [column.rpartition(", ")[2] for column in short.columns]
    return replace(short, title=_TITLES[table.id], columns=tuple(_SOURCES.get(source, source) for source in sources))


def timed_table(answered: Answered, run: Material) -> Table:
    """A table of the PPO document, with a title that says under which conditions our columns were timed."""
    table = document_table(answered.table)
    if answered.regime != "wait" or table.id not in _TITLES:
        return table
    conditions = f"We used {run.records.usable_cores} cores, and added a sleep to each step"
    if not answered.with_real_steps:
        return replace(table, title=f"{table.title}. {conditions}")
    real_steps = Row(tuple(map(_bare, answered.with_real_steps)))
    (scaling,) = (document_table(other.table) for other in answered_tables(run) if other.table.id == "scaling")
    rows = (real_steps, *table.rows, Row(("distributed PPO", *scaling.rows[-1].cells)))
    return replace(table, title=f"{table.title}. {conditions} except in the first row", rows=rows)


def libraries_table(samples: Path) -> Table:
    """The table of trainings on one core: PPO in the best-known libraries, and the row where prl leads least."""
    table = manual.libraries(samples)[0]
    if not isinstance(table, Table):
        raise ValueError(f"{samples} has no samples of other libraries")
    leads = {speedup.id: speedup.value for speedup in manual.library_speedups(samples)}
    trainings = {}
    for row in table.rows:
        work, library = map(str, row.cells[:2])
        if work.startswith(("PPO", "SAC")) and work.endswith(", 1 core"):
            trainings[f"{library.partition(',')[0]}: {work}"] = row
    shown = {name for name in trainings if name.startswith(_KNOWN_LIBRARIES) and ": PPO" in name}
    shown.add(min(trainings, key=leads.__getitem__))
    rows = tuple(trainings[name] for name in sorted(shown, key=leads.__getitem__, reverse=True))
    return replace(table, rows=rows).without("pairs", "prl's mode")
