"""Which mode reaches each target of the grid soonest: the sentences that open a report, and their evidence."""

from __future__ import annotations

import textwrap

from matplotlib.axes import Axes

from experiments.freeze import amendment_entries
from experiments.planning.quick import GRID_STUDY
from experiments.running.stored_steps import TIMING_OPTIONS
from plots.estimates.measured import Measured
from plots.estimates.to_target import Ranking, ranking_of, stored_steps
from plots.figures.canvas import PHONE_INCHES, open_canvas
from plots.figures.drawing import BLACK, GREY, PALETTE
from plots.figures.interval_figure import mark_cut_interval
from plots.figures.stacked_bars import label_rows, star_note, starred
from plots.pages.grid import Grid, controls_table, grid_caveats, grid_of, serial_rows
from plots.pages.grid_losses import grid_loss_blocks, main_loss
from plots.pages.recommendation import options_of_run, recommendation, train_command
from plots.pages.standard.notes import listed
from plots.pages.standard.table_data import data_table, estimate_fields
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Details, Figure, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, with_interval
from plots.render.text import literal

GRID_TITLE = "The same parallel modes on four tasks"
# The colour and the legend of each rank.
_LOOKS = {
    "recommended": (PALETTE[1], "★ recommended"),
    "tied": (PALETTE[5], "tied with ★"),
    "beaten": (GREY, "clearly beaten"),
    "too few timings": (GREY, "too few timings to rank"),
}
_METHOD = (
    "A speedup to the target is the speedup in steps/s, divided by the steps that the mode needs over those of the "
    "serial run. That factor is exactly 1 for a mode that ended with the serial run's parameters. Modes are tied if no "
    "other one clearly beats them, and the recommended one leads when each stored factor is at the worse end of "
    "its interval. Beating a mode takes an interval that is widened for the number of rivals, so a tie can mean that "
    "the timings are too few."
)


def _rankings(grid: Grid, records: RecordSet) -> dict[str, Ranking]:
    rankings = {}
    for task, serial in grid.serial_speeds.items():
        speedups = [by_task[task] for by_task in grid.speedups.values() if task in by_task]
        rankings[task] = ranking_of(records, serial.subject, speedups)
    return rankings


def target_estimates(records: RecordSet) -> list[Measured]:
    """The estimates that rest on stored steps, for estimates.json."""
    grid = grid_of(records)
    estimates = []
    for ranking in _rankings(grid, records).values() if grid else ():
        for row in ranking.rows.values():
            if row.factor:
                estimates += [row.factor, row.to_target]
    return estimates


def _goal(records: RecordSet, task: str, ranking: Ranking) -> str:
    name = task
    if "SAC" in task:
        name += " (64x64 networks, batches of 64)"
    stored = stored_steps(records, ranking.baseline)
    return f"{name}, to a return of {stored['target']}" if stored else name


def _training_options(records: RecordSet, cell: str) -> dict[str, str]:
    options = options_of_run(records, cell, without=TIMING_OPTIONS)
    if stored := stored_steps(records, cell):
        options["steps"] = str(stored["most_steps"])
    return options


def _control_sentence(grid: Grid, records: RecordSet) -> str:
    controls = list(serial_rows(grid, records, "control").values())
    if not controls:
        return ""
    furthest = max(controls, key=lambda control: abs(control.value - 1))
    return f"As a control, each serial run raced itself. The ratio furthest from 1 was {with_interval(furthest)}."


def answer_blocks(records: RecordSet) -> list[Block]:
    """A paragraph and a command for each task. The list is empty for records without the grid."""
    grid = grid_of(records)
    if grid is None:
        return []
    blocks: list[Block] = [Heading(2, f"Which mode reaches the target soonest with {grid.workers} workers")]
    labels = {speed.subject: "the serial run" for speed in grid.serial_speeds.values()}
    for mode, by_task in grid.speedups.items():
        labels |= {speedup.subject: grid.label(mode) for speedup in by_task.values()}
    rankings = _rankings(grid, records)
    for task, ranking in rankings.items():
        goal = literal(_goal(records, task, ranking))
        blocks.append(Paragraph(recommendation(records, ranking, labels, f"**{goal}:** ")))
        if ranking.winner:
            blocks.append(train_command(_training_options(records, ranking.winner)))
    rows = [row for ranking in rankings.values() for row in ranking.rows.values()]
    basis = "Modes that learn differently from the serial run are not ranked."
    if any(row.factor for row in rows):
        basis = "Modes that learn differently are ranked by the steps that they needed in stored trainings."
    return [*blocks, Paragraph(f"{basis} {_control_sentence(grid, records)}".strip())]


def _rank(ranking: Ranking, cell: str) -> str:
    if cell not in ranking.rows:
        return "not ranked"
    if not ranking.winner:
        return "too few timings"
    if cell == ranking.winner:
        return "recommended"
    return "tied" if cell in ranking.tied else "beaten"


def _draw_task(axes: Axes, grid: Grid, task: str, ranking: Ranking) -> None:
    axes.axvline(1, color=BLACK, linewidth=1, linestyle=":")
    for place, by_task in enumerate(grid.speedups.values()):
        cell = by_task[task].subject if task in by_task else ""
        text = NOTHING
        if row := ranking.rows.get(cell):
            gain = row.to_target
            colour, meaning = _LOOKS[_rank(ranking, cell)]
            axes.barh(place, gain.value, 0.75, color=colour, label=meaning)
            if row.factor:
                axes.barh(place, gain.value, 0.75, fill=False, hatch="///", edgecolor="white", linewidth=0)
            axes.plot([gain.low, gain.high], [place, place], color=BLACK, linewidth=1)
            mark_cut_interval(axes, [(gain.low, place), (gain.high, place)], BLACK)
            text = f"{gain.value:.2f} ★" if cell == ranking.winner else f"{gain.value:.2f}"
        axes.text(1.02, place, text, transform=axes.get_yaxis_transform(), va="center", fontsize=9)
    if ranking.winner == ranking.baseline:
        axes.set_xlabel("★ the serial run", fontsize=9)
    label_rows(axes, [starred(grid.label(mode)) for mode in grid.speedups])


def target_figure(grid: Grid, records: RecordSet) -> Figure:
    """The figure explains itself, since the README shows it without this page."""
    rankings = _rankings(grid, records)
    title = f"Speedup to a target return over the serial run\n{grid.workers} workers on {records.usable_cores} cores"
    title += ", without emulation"
    notes = (
        "Lines are 95 % intervals. Hatched modes learn differently,\n"
        "so their bars are predicted with the steps of stored trainings.\n"
        "A wide interval can leave a short bar tied. Among tied modes,\n"
        "★ is the fastest if the predicted ones do as badly as is plausible."
    )
    inches = (PHONE_INCHES, 1.55 + len(rankings) * (0.5 + 0.165 * len(grid.speedups)))
    values = [row.to_target.value for ranking in rankings.values() for row in ranking.rows.values()]
    with open_canvas("to-target", inches, title, nrows=len(rankings)) as canvas:
        for axes, (task, ranking) in zip(canvas.panels, rankings.items(), strict=True):
            axes.set_xlim(0, 1.3 * max([1.0, *values]))
            _draw_task(axes, grid, task, ranking)
            axes.set_title(textwrap.fill(_goal(records, task, ranking), 50), fontsize=9.5, loc="right")
        canvas.legend(note=f"{notes}\n{star_note(map(grid.label, grid.speedups))}".strip())
        caption = "A bar beyond the dotted line reaches the target sooner than the serial run."
        caption += " An arrowhead marks an interval that continues beyond the axis."
        return canvas.figure(caption, "Speedups to the target by task and parallel mode")


def _seeds_that_held(records: RecordSet, cell: str) -> str:
    steps = stored_steps(records, cell).get("steps")
    return f"{len(steps) - steps.count(None)} of {len(steps)}" if steps else NOTHING


def _table(grid: Grid, records: RecordSet, rankings: dict[str, Ranking]) -> Table:
    rows = []
    data = []
    for task, ranking in rankings.items():
        for mode, by_task in grid.speedups.items():
            if task not in by_task:
                continue
            speedup = by_task[task]
            ranked = ranking.rows.get(speedup.subject)
            rank = _rank(ranking, speedup.subject)
            to_target = factor = NOTHING
            if ranked:
                to_target = with_interval(ranked.to_target)
                factor = with_interval(ranked.factor) if ranked.factor else "exactly 1"
            figures = (to_target, with_interval(speedup), factor, _seeds_that_held(records, speedup.subject))
            cells = (literal(f"{task}: {grid.label(mode)}"), rank, *figures, main_loss(records, speedup) or "unclear")
            rows.append(Row(cells, strong=rank == "recommended"))
            fields: dict[str, object] = {"task": task, "mode": mode, "rank": rank}
            fields |= estimate_fields("speedup_to_target", ranked.to_target if ranked else None)
            fields |= estimate_fields("speedup", speedup)
            data.append(fields | estimate_fields("stored_steps_factor", ranked.factor if ranked else None))
    columns = (
        *("task and parallel mode", "rank", "speedup to the target", "speedup in steps/s"),
        *("steps over the serial run's", "stored seeds that held the target", "main loss"),
    )
    numeric = frozenset({2, 3, 4, 5})
    return Table("to_target", "Speedup to the target", columns, tuple(rows), numeric, numeric - {5}, data_table(data))


def _origin_of_factors(records: RecordSet) -> str:
    machines = {stored["machine"] for cell in records.runs if (stored := stored_steps(records, cell))}
    if not machines:
        return "These records have no stored steps for their settings, so modes with other parameters are not ranked."
    return (
        "**The factors that are not exactly 1 are stored, and were not measured in this run.** "
        "They come from whole trainings with the "
        f"grid's settings on {literal(listed(sorted(machines)))}. A seed that missed the target counts with all "
        "its steps. The factor of an asynchronous mode can differ between machines."
    )


def _amendments() -> Details:
    entries = [entry for entry in amendment_entries() if f"{GRID_STUDY}.grid" in entry.get("of", ())]
    changes = Bullets(tuple(f"{entry['earlier']} {entry['reason']}" for entry in entries))
    return Details("Amendments: what was changed in the grid after data was seen", (changes,))


def target_blocks(records: RecordSet) -> list[Block]:
    """The figure and the table behind the answer."""
    grid = grid_of(records)
    if grid is None:
        return []
    rankings = _rankings(grid, records)
    return [
        target_figure(grid, records),
        Paragraph(f"{_METHOD} {_origin_of_factors(records)}"),
        Details("Every mode's speedup to the target", (_table(grid, records, rankings),)),
        _amendments(),
    ]


def grid_page(records: RecordSet) -> list[Block]:
    """All results of the grid, for the profiles that have several pages. The list is empty without the grid."""
    grid = grid_of(records)
    if grid is None:
        return []
    return [
        Heading(1, GRID_TITLE),
        *answer_blocks(records),
        *target_blocks(records),
        *controls_table(grid, records),
        *grid_caveats(grid, records),
        *grid_loss_blocks(grid, records),
    ]
