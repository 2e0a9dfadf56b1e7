"""The standard page's tables. Each figure in them is a declared estimate."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Collection, Sequence
from dataclasses import replace
from statistics import median

import numpy as np

from prl.study.quantities import LAST_EPISODES, TRAFFIC_KINDS, evaluation_steps
from prl.study.run_traits import differ_in_length, lack_resets, seeds_of, typical_steps
from prl.study.planning.comparison import Declaration
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured, faults_of
from plots.pages.standard.groups import Cell, Group, load_warning, unbeaten, work_factor, workload_name
from plots.pages.standard.table_data import COMPARISONS_BY_TABLE, data_table, estimate_fields
from prl.report.records import RecordSet
from plots.render.blocks import Row, Table
from plots.render.cells import Bounds, Format, WithBounds, number_cell, unreached_cell
from plots.render.data import INTERVAL
from plots.render.formats import (
    NOTHING,
    figure_of,
    inline,
    interval,
    number,
    percent,
    percent_interval,
    whole,
    whole_interval,
)
from plots.render.text import literal, plain
from prl.records import return_key
from prl.statistics import Estimate

Column = tuple[str, Callable[[Cell], str]]
# A table carries its caveats, since a terminal or a paper shows it without the page's notes.
MARKS = {
    "o": "oversubscribed rows, whose busy workers outnumber the cores and show nothing about scaling",
    "e": "an emulated step cost or network link",
    "u": "different work, with more or fewer updates per step",
    "t": "runs that did not take turns with the baseline's",
    "b": "a speedup above its physical bound, which needs more replicates",
    "r": "timings with too few resets, which overstate the speed if a reset is slow",
    "l": "trainings of another length than the baseline's",
    "s": "other seeds than the baseline's, so that only the pairs can be compared",
    "x": "returns from training, which are not ranked against those from evaluation",
    "c": "counts of an unknown unit, which rank no row until `--steps-factor` or `--steps-tag` states it",
    "p": "log lines that cover under a third of the run, whose speed ranks no row",
    "f": "the fastest, or those that no rival beats",
}
_RACES = {"speedup": "fastest", "seconds_to_target": "soonest", "steps_to_target": "soonest"}
_WITHOUT_TIMES = ("steps_to_target", "final_return", "final_error")
COUNTS = (
    "The column n counts runs, or pairs of runs. An interval from few runs names its lower confidence, or is called "
    "rough: then it covers 95 % only if the runs are about normally distributed."
)
PAIRED = "A speedup is estimated within pairs of runs, so it need not equal the ratio in the steps/s column."
HELD = (
    "A target is held from the first of {} evaluations in a row that reach it. "
    "A seed that misses it counts as infinite, so the target is not reached if at least half of them do."
)


def estimate_column(heading: str, comparison: str, text: Callable[[Measured], str]) -> Column:
    return heading, lambda cell: text(cell.estimates[comparison]) if comparison in cell.estimates else NOTHING


def _value(estimate: Measured) -> str:
    return figure_of(estimate)


def _bounds(estimate: Measured) -> str:
    return NOTHING if math.isinf(estimate.value) else interval(estimate)


def _with_interval(heading: str, comparison: str) -> list[Column]:
    return [estimate_column(heading, comparison, _value), estimate_column(INTERVAL, comparison, _bounds)]


def whole_with_interval(estimate: Measured) -> str:
    return unreached_cell(estimate) or inline(whole(estimate.value), whole_interval(estimate))


def _share(estimate: Measured) -> str:
    return percent(estimate.value)


def _count(*comparisons: str) -> Column:
    return "n", lambda cell: next(whole(cell.estimates[name].n) for name in comparisons if name in cell.estimates)


def _work(group: Group, cell: Cell) -> float:
    return work_factor(cell, group.known[cell.baseline]) if cell.baseline else 1.0


def _return_kind(cell: Cell) -> str:
    return return_key(cell.record).removesuffix("_return")


def _workers(cell: Cell) -> str:
    return NOTHING if cell.is_command and "workers" not in cell.settings else whole(cell.workers)


def marks(group: Group, table: str, cell: Cell) -> list[str]:
    """The letters of the caveats that the configuration has in this kind of table."""
    applies: dict[str, bool] = {}
    if table not in _WITHOUT_TIMES:
        applies |= {"o": cell.oversubscribed, "e": cell.emulated, "t": cell.out_of_turn}
    if group.is_users and table.startswith(("final_", "steps_to", "seconds_to")):
        baseline = group.known.get(cell.baseline, cell).runs
        applies |= {"l": differ_in_length(cell.runs, baseline), "s": seeds_of(cell.runs) != seeds_of(baseline)}
        applies["x"] = group.mixes_returns and _return_kind(cell) == "training"
    elif group.is_users:
        applies["r"] = lack_resets(cell.runs)
    if table in ("speedup", "losses", "loss_sizes"):
        applies |= {"u": _work(group, cell) != 1, "b": cell.above_bound}
    sides = (cell, group.known.get(cell.baseline, cell)) if table == "speedup" else (cell,)
    applies["c"] = table in ("speedup", "steps_to_target") and any(side.lacks_unit for side in sides)
    applies["p"] = table in ("speedup", "seconds_to_target") and any(side.is_partly_reported for side in sides)
    return [letter for letter in MARKS if applies.get(letter)]


def level_of(estimate: Estimate) -> str:
    """The interval's confidence, such as '95 %' or 'rough', or '' if it is missing or the estimate fails a check."""
    return "" if math.isnan(estimate.low) or faults_of(estimate) else estimate.caveat.strip(" ()") or "95 %"


def _reworded(cell: str, text: str) -> str:
    reworded = type(cell)(text)
    vars(reworded).update(vars(cell))
    return reworded


def clear_interval(cell: str) -> str:
    """Rewrites an interval such as [1,200, 1,500] as [1,200 to 1,500]."""
    is_unclear = isinstance(cell, Bounds | WithBounds) and re.search(r"\[.*\d,\d", cell)
    return _reworded(cell, cell.replace(", ", " to ", 1)) if is_unclear else cell


def with_clear_intervals(table: Table) -> Table:
    cells = [tuple(clear_interval(cell) if isinstance(cell, str) else cell for cell in row.cells) for row in table.rows]
    return replace(table, rows=tuple(replace(row, cells=new) for row, new in zip(table.rows, cells, strict=True)))


def _with_true_levels(table: Table) -> Table:
    """Moves a confidence level that all intervals of a column share into the column's heading."""
    headings = list(table.columns)
    rows = [list(row.cells) for row in table.rows]
    for index in range(len(headings)):
        bounds = [(row, cell) for row in rows if isinstance(cell := row[index], Bounds) and level_of(cell.estimate)]
        levels = {level_of(cell.estimate) for _, cell in bounds}
        if len(levels) == 1:
            headings[index] = f"{levels.pop()} interval"
            for row, cell in bounds:
                row[index] = _reworded(cell, cell.removesuffix(cell.estimate.caveat))
    return replace(table, columns=tuple(headings), rows=tuple(Row(tuple(row)) for row in rows))


def fields_of(group: Group, table: str, cell: Cell) -> dict[str, object]:
    label = cell.csv_label or cell.label
    fields: dict[str, object] = {"configuration": label, "workers": cell.workers, "hosts": cell.hosts}
    fields["marks"] = " ".join(marks(group, table, cell))
    for comparison in COMPARISONS_BY_TABLE[table]:
        fields |= estimate_fields(comparison, cell.estimates.get(comparison))
    return fields


def held_rule(group: Group) -> str:
    window = Estimates(group.records).target_window(group.cells[0].name)
    if window is None:
        return HELD.format(group.records.method.in_a_row)
    return (
        f"A target is held once the mean return stays at it in each quarter of the next {number(window.width)} "
        f"{window.axis}, or until the run ends. A seed that misses it, or ends far below it, counts as infinite."
    )


def _explanation(group: Group, table: str) -> str:
    sentences = ["The column n counts runs." if table == "communication" else COUNTS]
    if table == "speedup" and group.having("speedup"):
        sentences.append(PAIRED)
    if table.endswith("_to_target"):
        sentences.append(held_rule(group))
    if table not in _WITHOUT_TIMES:
        sentences.append(load_warning(group.records, (cell.name for cell in (*group.cells, *group.baselines))))
    return " ".join(sentences).strip()


def widening(declared: Sequence[Declaration]) -> str:
    """A clause on these comparisons' Bonferroni correction for a table's title, or '' if they have none."""
    counts = " or ".join(map(str, sorted({entry.among for entry in declared} - {1})))
    return counts and f", whose interval has a Bonferroni correction for {counts} comparisons"


def size_columns(cells: Sequence[Cell]) -> list[Column]:
    columns: list[Column] = []
    if any(cell.workers > 1 for cell in cells):
        columns.append(("workers", _workers))
    if any(cell.hosts > 1 for cell in cells):
        columns.append(("hosts", lambda cell: whole(cell.hosts)))
    return columns


def group_table(group: Group, name: str, title: str, cells: Sequence[Cell], columns: Sequence[Column]) -> list[Table]:
    """A list with the table of these configurations, or [] if there are none. Empty columns are left out."""
    if not cells:
        return []
    leading = size_columns(cells)
    filled = [(heading, text) for heading, text in (*leading, *columns) if any(text(cell) != NOTHING for cell in cells)]
    races = group.winners(_RACES[name]) if name in _RACES else []
    # A timed group is ranked by its seconds to the target, and any other by its steps.
    winners = {cell for race in races if name in ("speedup", race.speedup.quantity) for cell in unbeaten(race)}
    rows = []
    used = set()
    for cell in cells:
        letters = marks(group, name, cell) + (["f"] if cell.name in winners else [])
        used.update(letters)
        mark = f" ({', '.join(letters)})" if letters else ""
        rows.append(Row((literal(cell.label) + mark, *(text(cell) for _, text in filled))))
    headings = ("configuration", *(heading for heading, _ in filled))
    numeric = frozenset(range(1, len(headings)))
    workload = workload_name(cell.configuration for cell in cells)
    if group.commands:
        workload = ""  # Only prl's rows say what they train on.
    subjects = [group.title] if workload.lower() in group.title.lower() else [workload, group.title]
    title += literal(f" ({'; '.join(filter(None, subjects))})")
    title += "".join(f"; ({letter}) marks {meaning}" for letter, meaning in MARKS.items() if letter in used)
    table = _with_true_levels(Table(f"{group.study}.{group.name}.{name}", title, headings, tuple(rows), numeric))
    data = data_table([fields_of(group, name, cell) for cell in cells])
    return [replace(table, data=data, workload=workload, explanation=_explanation(group, name))]


def baseline_words(group: Group) -> str:
    return literal(group.baselines[0].title) if len(group.baselines) == 1 else "each row's baseline"


def _with_baseline(group: Group, column: Column, unity: str) -> Column:
    """The column with the text `unity` in each baseline's row, whose ratio to itself has no estimate."""
    heading, text = column
    baselines = {cell.name for cell in group.baselines if not cell.baseline}
    return heading, lambda cell: unity if cell.name in baselines else text(cell)


def speed_table(group: Group) -> list[Table]:
    cells = group.having("throughput")
    columns = [estimate_column("steps/s", "throughput", lambda estimate: whole(estimate.value))]
    if not group.having("speedup"):
        columns += [estimate_column(INTERVAL, "throughput", interval), _count("throughput")]
        counted = "Counts" if any(cell.lacks_unit for cell in cells) else "Environment steps"
        return group_table(group, "speedup", f"{counted} per second", cells, columns)
    title = f"Speedup over {baseline_words(group)}"
    if group.scaling == "weak":
        title = f"Scaled speedup over {baseline_words(group)}"
        columns.insert(0, ("envs", lambda cell: whole(cell.configuration.get("environments", math.nan))))
    speedup, bounds = _with_interval("speedup", "speedup")
    columns += [_with_baseline(group, speedup, number(1)), bounds]
    if len({cell.workers for cell in (*cells, *group.baselines)}) > 1 and (
        group.having("efficiency") or not group.commands
    ):
        columns.append(_with_baseline(group, estimate_column("efficiency", "efficiency", _share), percent(1)))
    if any(_work(group, cell) != 1 for cell in cells):
        columns.append(("relative updates per step", lambda cell: number(_work(group, cell), 2)))
    return group_table(group, "speedup", title, cells, [*columns, _count("speedup", "throughput")])


def time_table(group: Group) -> list[Table]:
    columns = [
        *_with_interval("collecting", "collecting_microseconds"),
        *_with_interval("learning", "learning_microseconds"),
        _count("collecting_microseconds"),
    ]
    title = "Worker 0's microseconds per environment step, by phase"
    return group_table(group, "time", title, group.having("collecting_microseconds"), columns)


def held_seeds(share: Measured) -> str:
    return f"{round(share.value * share.n)} of {share.n}"


def evaluation_gap(cell: Cell) -> str:
    return whole(median(np.diff([0, *evaluation_steps(cell.record)]).tolist()))


def target_tables(group: Group) -> list[Table]:
    """The tables of steps and of seconds to the target, which are separate because both intervals do not fit in one."""
    tables = []
    held = estimate_column("seeds that held it", "held_share", lambda share: whole(share.value * share.n))
    for unit in ("steps", "seconds"):
        cells = group.having(f"held_{unit}")
        for target in dict.fromkeys(cell.target for cell in cells):
            title = f"Median {unit} until a return of {target:g} is held"
            if group.commands and not group.mixes_returns:
                title += f" in {_return_kind(cells[0])}"
            columns = [*_with_interval(unit, f"held_{unit}"), held, _count(f"held_{unit}")]
            if unit == "steps":
                columns.append((f"steps between {'returns' if group.commands else 'evaluations'}", evaluation_gap))
            aiming = [cell for cell in cells if cell.target == target]
            tables += group_table(group, f"{unit}_to_target", title, aiming, columns)
    return tables


def _return_source(cell: Cell) -> str:
    if _return_kind(cell) == "training":
        return "the last log line from training"
    if cell.record.get("final_evaluation"):
        return f"a final evaluation of {whole(cell.record['final_evaluation']['episodes'])} episodes"
    return "the last evaluation" if evaluation_steps(cell.record) else f"up to {LAST_EPISODES} last training episodes"


def final_tables(group: Group) -> list[Table]:
    tables = []
    for quantity in ("return", "error"):
        name = f"last_{quantity}"
        sources = dict.fromkeys(map(_return_source, group.having("last_return")))
        title = f"Mean final return in {' or '.join(sources)}"
        if quantity == "error":
            title = "Mean final error, which is the distance of the table Q from the optimal one"
        if group.having(f"{name}_gain"):
            title += f", and its difference from {baseline_words(group)}"
            title += widening([entry for entry in group.declared if entry.id == f"{group.study}.{name}_gain"])
        columns = [*_with_interval(quantity, name), *_with_interval("difference", f"{name}_gain"), _count(name)]
        letters = {letter for cell in group.having(name) for letter in marks(group, f"final_{quantity}", cell)}
        if "s" in letters:
            columns.append(estimate_column("pairs", f"{name}_gain", lambda gain: whole(gain.n)))
        if "l" in letters:
            columns.append(("steps", lambda cell: whole(typical_steps(cell.runs))))
        if quantity == "return" and len(sources) > 1:
            columns.append(("taken from", _return_source))
        tables += group_table(group, f"final_{quantity}", title, group.having(name), columns)
    return tables


def communicating(group: Group) -> list[Cell]:
    return group.having(*(f"{kind}_bytes" for kind in TRAFFIC_KINDS))


def communication_table(group: Group) -> list[Table]:
    columns = [
        estimate_column(f"{kind} (kB)", f"{kind}_bytes", lambda estimate: number(estimate.value / 1e3))
        for kind in TRAFFIC_KINDS
    ]
    columns += [estimate_column(f"{time} (% of time)", f"{time}_share", _share) for time in ("transfer", "waiting")]
    columns += [
        estimate_column("thread gradients (kB)", "thread_gradient_bytes", lambda size: number(size.value / 1e3)),
        estimate_column("their share of time", "thread_exchange_share", _share),
        ("n", lambda cell: whole(len(cell.runs))),
    ]
    title = "What worker 0 sends and receives per training iteration, and the share of its time that this takes"
    if group.having("thread_gradient_bytes"):
        title += "; thread gradients are those of all threads, with the time of transfers and synchronisation"
        # A terminal has no room for every column, and the CSV file keeps this smallest one.
        columns = [(heading, text) for heading, text in columns if not heading.startswith("control")]
    cells = group.having("thread_gradient_bytes", *(f"{kind}_bytes" for kind in TRAFFIC_KINDS))
    if any("network" in cell.configuration for cell in cells):
        title += "; transfer here excludes the hand-over to the module"
    return group_table(group, "communication", title, cells, columns)


def transfer_table(group: Group) -> list[Table]:
    columns = [
        estimate_column(f"{kind} (ms)", f"{kind}_milliseconds", lambda estimate: number_cell(estimate.value, Format(3)))
        for kind in TRAFFIC_KINDS
    ]
    columns += [
        estimate_column("share", "transfer_share", _share),
        estimate_column(INTERVAL, "transfer_share", percent_interval),
    ]
    columns.append(("n", lambda cell: whole(len(cell.runs))))
    title = "Worker 0's transfer time per training iteration, and its share of that worker's time"
    return group_table(group, "transfer", title, communicating(group), columns)


def description(declaration: Declaration) -> str:
    """Words for the title of one of the study's own comparisons."""
    words = f"{declaration.estimator} of {declaration.quantity.rpartition(':')[2]}".replace("_", " ")
    words += "".join(f", {key} {value}" for key, value in declaration.arguments.items())
    if declaration.inverse:
        words += ", with the baseline first"
    return literal(words) + widening([declaration])


def comparison_table(
    records: RecordSet, study: str, title: str, estimates: Sequence[Measured], winners: Collection[str] = ()
) -> Table:
    """The table of one of the study's own comparisons."""
    rows = []
    fields = []
    for estimate in estimates:
        subject = literal(estimate.subject.removeprefix(f"{study}."))
        if estimate.oversubscribed:
            subject += " (oversubscribed)"
        baseline = literal(estimate.baseline.removeprefix(f"{study}.")) or NOTHING
        sides = {"configuration": plain(subject), "baseline": plain(baseline)}
        fields.append(sides | estimate_fields("estimate", estimate))
        subject += " (f)" if estimate.subject in winners else ""
        baseline += " (f)" if estimate.baseline in winners else ""
        rows.append(Row((subject, baseline, number(estimate.value), interval(estimate), whole(estimate.n))))
    runs = [run for estimate in estimates for run in records.runs[estimate.subject].values()]
    if workload := workload_name(run.get("configuration", {}) for run in runs):
        title += f" ({literal(workload)})"
    if winners:
        title += f"; (f) marks {MARKS['f']}"
    columns = ("configuration", "baseline", "estimate", INTERVAL, "n")
    table = Table(estimates[0].comparison, title, columns, tuple(rows), frozenset({2, 3, 4}))
    table = replace(_with_true_levels(table), data=data_table(fields), workload=workload, explanation=COUNTS)
    return table if any(estimate.baseline for estimate in estimates) else table.without("baseline")
