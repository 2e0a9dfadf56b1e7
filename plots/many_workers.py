"""The findings and the picture that set each architecture's return over its number of workers."""

from __future__ import annotations

from collections.abc import Iterator

from matplotlib.axes import Axes

from prl.study import kinds
from prl.study.documents import Documents
from prl.study.planning.study import Study
from prl.study.planning.table import DeclaredTable, Values
from prl.report.estimates.estimates import Estimates
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import open_canvas
from prl.report.figures.drawing import BLACK, GREY, PALETTE
from plots.pages.standard.notes import listed
from prl.report.records import RecordSet
from plots.render.blocks import Answer, Block, Figure
from plots.render.formats import with_interval
from plots.algorithms.figures import spread_places
from plots.verdicts.rules import Rules
from prl.records import Record
from prl.statistics import ROUGH

_WORKERS = (1, 2, 8, 16)
_NAME_GAP = 0.055  # the least distance between two names, as a share of the vertical axis
_CONTROL = "never synchronise"
_TOO_FEW_SEEDS = (
    "This run has too few seeds to tell the architectures apart, which is why its intervals are marked as rough. "
    "`PROFILE=full` trains twenty, and `results/reference/many_workers/report.md` has such a run."
)
_PANELS = {"ppo": "PPO", "actor_critic": "actor-critic"}
# The row that is the same computation as a row that the study omits. With one worker, that is the serial algorithm.
_SAME_AS = {
    "ppo-gossip-2": "ppo-server-2",
    "actor_critic-impala-1": "actor_critic-vtrace",
    "actor_critic-uncorrected-1": "actor_critic-vtrace",
}
_SERIAL = {"ppo": "ppo-serial", "actor_critic": "actor_critic-a2c"}

Lines = dict[str, list[Measured]]  # by architecture: its return with each of _WORKERS


@kinds.measures(kinds.COUNT)
def samples_per_update(record: Record) -> float:
    epochs = record["configuration"]["hyperparameters"].get("epochs", 1)
    return float(epochs * record["counts"]["environment_steps"] / record["counts"]["updates"])


def learning_rate(rules: Rules, row: Values) -> str:
    return f"{rules.seeds(row['cell'])[0]['configuration']['hyperparameters']['learning_rate']:g}"


def lead_over_control(rules: Rules, row: Values) -> Measured | None:
    return rules.estimates.of("many_workers.lead", row["cell"]) if row["workers"] > 1 else None


def _lines(group: str, table: DeclaredTable, estimates: Estimates) -> Lines:
    lines = {}
    for row in table.rows:
        assert isinstance(row, dict)
        cells = [f"{group}-{row['name']}".format(workers=workers) for workers in _WORKERS]
        cells[0] = _SAME_AS.get(cells[0], _SERIAL[group])
        points = [estimates.of("many_workers.return", _SAME_AS.get(cell, cell)) for cell in cells]
        if "{workers}" in row["name"] and all(points):
            lines[row["label"]] = [point for point in points if point]
    return lines


def _findings(algorithm: str, lines: Lines) -> Iterator[str]:
    """Sorts the architectures by whether their intervals overlap the serial run's and the control's."""
    control = lines[_CONTROL][-1]
    outcomes: dict[str, list[str]] = {}
    for label, (serial, *_, most) in lines.items():
        if label == _CONTROL:
            continue
        if most.low > serial.high:
            outcome = "above the serial algorithm"
        elif most.high >= serial.low:
            outcome = "not shown to differ from the serial algorithm"
        elif most.low > control.high:
            outcome = "below the serial algorithm, but above the control"
        else:
            outcome = "below the serial algorithm, and showed no lead over the control"
        outcomes.setdefault(outcome, []).append(label)
    for outcome, labels in outcomes.items():
        verb = "were" if len(labels) > 1 else "was"
        yield f"With {_WORKERS[-1]} {algorithm} workers, {listed(labels)} {verb} {outcome}."


def _ape_x_findings(cell: str, estimates: Estimates) -> Iterator[str]:
    if speedup := estimates.of("many_workers.speedup", cell):
        yield f"On LunarLander, Ape-X had {with_interval(speedup)} times the steps/s of serial DQN."
    goals = {
        "sooner": "to hold a return of 200",
        "first_sooner": "to first reach 200 (a measure that we added after seeing data)",
    }
    for comparison, goal in goals.items():
        sooner = estimates.of(f"many_workers.{comparison}", cell)
        if sooner and sooner.unreached:
            yield f"Too many seeds missed the target to compare the seconds that Ape-X and DQN take {goal}."
        elif sooner:
            yield f"In the seconds {goal}, Ape-X had a speedup of {with_interval(sooner)}."


def _draw_panel(axes: Axes, lines: Lines) -> None:
    colours = dict(zip(lines, PALETTE, strict=False)) | {_CONTROL: GREY}
    for index, (label, points) in enumerate(lines.items()):
        # The lines are moved slightly apart, so that their intervals do not hide each other.
        shift = 1.025 ** (index - len(lines) / 2)
        places = [1, *(workers * shift for workers in _WORKERS[1:])]
        axes.plot(places, [point.value for point in points], "o-", color=colours[label], markersize=4)
        lows = [point.low for point in points]
        axes.vlines(places, lows, [point.high for point in points], color=colours[label], linewidth=1)
        axes.plot(1, points[0].value, "o", color=BLACK, zorder=3)
    axes.set_xscale("log")
    axes.set_xticks(_WORKERS, ["1\n(serial)", *map(str, _WORKERS[1:])])
    axes.minorticks_off()
    bottom, top = axes.get_ylim()
    labels = sorted(lines, key=lambda label: lines[label][-1].value)
    heights = [(lines[label][-1].value - bottom) / (top - bottom) for label in labels]
    for label, height in zip(labels, spread_places(heights, _NAME_GAP), strict=True):
        axes.text(1, height, label, color=colours[label], va="center", transform=axes.transAxes)


def _figure(panels: dict[str, Lines]) -> Figure:
    title = "Return on HalfCheetah-v5 after a fixed number of steps (steps and scale differ between the panels)"
    with open_canvas("many-workers", (5 * len(panels), 4.4), title, ncols=len(panels)) as canvas:
        for axes, (algorithm, lines) in zip(canvas.panels, panels.items(), strict=True):
            _draw_panel(axes, lines)
            axes.set(title=algorithm, xlabel="workers", ylabel="final return")
        caption = (
            "Dots are interquartile means over the seeds, and bars are 95 % intervals. The control never synchronises. "
            "Black dots are serial runs: A3C and its control start from A2C, and IMPALA from V-trace."
        )
        return canvas.figure(caption, "Each architecture's final return over its number of workers")


def special_blocks(study: Study, documents: Documents, records: RecordSet) -> list[Block]:
    estimates = Estimates(records, "many_workers.")
    panels = {}
    sentences: list[str] = []
    for (group, algorithm), table in zip(_PANELS.items(), study.views, strict=False):
        lines = _lines(group, table, estimates)
        if _CONTROL in lines:
            panels[algorithm] = lines
    if any(line[-1].confidence == ROUGH for lines in panels.values() for line in lines.values()):
        sentences.append(_TOO_FEW_SEEDS)
    else:
        for algorithm, lines in panels.items():
            sentences += _findings(algorithm, lines)
    for cell in records.runs:
        if cell.startswith("many_workers.replay-apex"):
            sentences += _ape_x_findings(cell.removeprefix("many_workers."), estimates)
    figures = [_figure(panels)] if panels else []
    return [Answer(tuple(sentences)), *figures]
