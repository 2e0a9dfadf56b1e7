"""The tables and figures of the study `algorithms`, with a row for each algorithm's whole training."""

from __future__ import annotations

import math
from dataclasses import dataclass

from matplotlib.axes import Axes
from matplotlib.ticker import EngFormatter, MaxNLocator, PercentFormatter

from prl.modes import GPU_LEARNER_LABEL
from prl.report import numbers
from prl.report.estimates.measured import Measured
from prl.report.figures.canvas import WIDE_INCHES, Canvas, new_canvas
from prl.report.figures.drawing import BLACK, GREY, MODE_COLOURS, SAND, SLATE
from prl.report.figures.stacked_bars import label_rows
from prl.report.results import StudyResults
from prl.report.standard.groups import Cell
from prl.report.standard.whole_runs import Training, WholeRun, trainings_of
from prl.report.tables import Cell as Entry
from prl.report.tables import Row, Table
from prl.study.quantities import evaluation_returns, evaluation_steps

ROLLOUT_MODES = ("threads", "processes", "MPI")
_MODES = (*ROLLOUT_MODES, "auto", GPU_LEARNER_LABEL)
_DRAWN_MODES = {"threads": "rollout threads", "auto": "--workers auto: threads for rollouts and learning"}
_BAR = 0.38


@dataclass(frozen=True)
class Algorithm:
    name: str
    target_source: str
    training: Training

    @property
    def serial(self) -> Cell:
        return self.training.baseline

    @property
    def runs(self) -> dict[str, WholeRun]:
        """The whole trainings, by the name of their mode."""
        return {run.cell.label: run for run in self.training.runs}

    @property
    def collecting_share(self) -> float:
        return self.serial.estimates["stepping_share"].value

    def sound_speedup(self, mode: str) -> Measured | None:
        speedup = self.runs[mode].speedup if mode in self.runs else None
        return speedup if speedup and not speedup.faults else None

    @property
    def on_cpu(self) -> list[WholeRun]:
        return [run for mode, run in self.runs.items() if mode != GPU_LEARNER_LABEL]

    @property
    def is_exact(self) -> bool:
        return not any(run.has_other_weights for run in self.on_cpu)


def algorithms_of(study: StudyResults) -> list[Algorithm]:
    """The algorithms that have a serial run. A training's `group` is one of this study, or STUDY.GROUP."""
    trainings = {training.group.name: training for training in trainings_of(study)}
    for name in {used.partition(".")[0] for used in study.file.uses} & study.results.studies.keys():
        trainings |= {f"{name}.{found.group.name}": found for found in trainings_of(study.results.studies[name])}
    entries = [entry for entry in study.parameters["trainings"] if entry["group"] in trainings]
    algorithms = [Algorithm(entry["algorithm"], entry["source"], trainings[entry["group"]]) for entry in entries]
    return [algorithm for algorithm in algorithms if algorithm.serial.runs]


def extremes(algorithms: list[Algorithm], modes: list[str]) -> list[tuple[float, Algorithm]]:
    """The smallest and the largest sound speedup of these modes, or [] with fewer than two."""
    found = [(speedup.value, entry) for entry in algorithms for mode in modes if (speedup := entry.sound_speedup(mode))]
    found.sort(key=lambda pair: pair[0])
    return [found[0], found[-1]] if len(found) > 1 else []


def worker_counts(algorithms: list[Algorithm]) -> list[int]:
    return sorted({run.cell.workers for entry in algorithms for run in entry.on_cpu if run.cell.label in ROLLOUT_MODES})


def speedup_table(study: StudyResults) -> Table:
    rows = []
    for algorithm in algorithms_of(study):
        serial = algorithm.serial
        seconds = numbers.fixed(serial.estimates["run_seconds"], 1, interval=False)
        speedups = [numbers.fixed(run.speedup if (run := algorithm.runs.get(mode)) else None, 2) for mode in _MODES]
        share = numbers.percent(serial.estimates["stepping_share"], interval=False)
        rows.append(Row([algorithm.name, serial.settings["env"], seconds, share, *speedups]))
    columns = ("algorithm", "task", "serial seconds", "time spent collecting", *_MODES)
    return Table("speedup", columns, rows).without_empty_columns()


def _fresh_return(study: StudyResults, serial: Cell) -> list[Entry]:
    """The final policy's return on new start states, from the untimed run that ended with the timed runs' weights."""
    for run in study.runs(f"fresh-{serial.configuration['algorithm']}"):
        if run["parameters_digest"] == serial.record["parameters_digest"]:
            return [
                float(run["final_evaluation"]["mean"]),
                numbers.number(run["final_evaluation"]["standard_error"], 2),
            ]
    return [None, None]


def convergence_table(study: StudyResults) -> Table:
    rows = []
    for algorithm in algorithms_of(study):
        serial = algorithm.serial
        training = algorithm.training
        to_target = training.group.study.estimate("serial_steps", serial.name)
        target = serial.target or 0.0
        cells = [
            algorithm.name,
            numbers.whole(target) if float(target).is_integer() else target,
            algorithm.target_source,
            numbers.whole(to_target.value) if to_target and training.holds_target else "missed",
            numbers.whole(serial.estimates["run_steps"].value),
            numbers.percent(serial.estimates["evaluating_share"], interval=False),
            serial.configuration["evaluation"]["episodes"],
            *_fresh_return(study, serial),
            training.digests[0] if algorithm.is_exact else "not the same",
        ]
        rows.append(Row(cells))
    steps = ("steps to the target", "steps trained", "time spent evaluating", "episodes of an evaluation")
    fresh = ("return on fresh episodes", "its standard error")
    return Table("convergence", ("algorithm", "target", "target from", *steps, *fresh, "digest of the weights"), rows)


def _traffic(study: StudyResults, cell: str, directions: int = 1) -> list[Entry]:
    """`directions` is 2 for all-reduce, whose record counts only what a rank sends. It receives as much."""
    if not study.runs(cell):
        return [None] * 4
    step_bytes, *shares = (study.estimate(name, cell) for name in ("step_bytes", "transfer_share", "waiting_share"))
    size = numbers.number(step_bytes, scale=directions, interval=False)
    return [study.definition(cell)["workers"], size, *(numbers.percent(share, interval=False) for share in shares)]


def communication_table(study: StudyResults) -> Table:
    rows = []
    for algorithm in algorithms_of(study):
        rollouts = algorithm.runs["MPI"].cell.name if "MPI" in algorithm.runs else ""
        prefix = f"{study.name}.all_reduce-{algorithm.serial.configuration['algorithm']}-"
        timed = [cell for cell in study.cells if cell.startswith(prefix) and study.runs(cell)]
        all_reduce = max(timed, key=lambda cell: study.definition(cell)["workers"], default="")
        cells = [*_traffic(algorithm.training.group.study, rollouts), *_traffic(study, all_reduce, directions=2)]
        rows.append(Row([algorithm.name, *cells]))
    figures = ("ranks", "bytes per step", "time in transfer", "time waiting")
    columns = ("algorithm", *(f"{way}: {figure}" for way in ("rollouts", "all-reduce") for figure in figures))
    return Table("communication", columns, rows)


def _draw_shares(axes: Axes, algorithms: list[Algorithm]) -> None:
    shares = [algorithm.collecting_share for algorithm in algorithms]
    rows = range(len(algorithms))
    axes.barh(rows, shares, 2 * _BAR, color=SLATE, label="collecting rollouts")
    axes.barh(rows, [1 - share for share in shares], 2 * _BAR, left=shares, color=SAND, label="learning and the rest")
    label_rows(axes, [algorithm.name for algorithm in algorithms])
    axes.set(xlim=(0, 1), xticks=(0, 0.5, 1), title="Time of the serial run")
    axes.xaxis.set_major_formatter(PercentFormatter(1))


def _draw_speedups(axes: Axes, algorithms: list[Algorithm]) -> None:
    for (mode, label), shift in zip(_DRAWN_MODES.items(), (-_BAR / 2, _BAR / 2), strict=True):
        for row, algorithm in enumerate(algorithms):
            if speedup := algorithm.sound_speedup(mode):
                place = row + shift
                axes.barh(place, speedup.value, _BAR, color=MODE_COLOURS[mode], label=label)
                axes.plot([speedup.low, speedup.high], [place, place], color=BLACK, linewidth=1)
                crowded = " (oversubscribed)" if speedup.oversubscribed else ""
                text = f" {speedup.value:.2f}\N{MULTIPLICATION SIGN}{crowded}"
                axes.text(0, place, text, color="white", va="center", fontsize=8, weight="bold")
    axes.axvline(1, color=BLACK, linewidth=1, linestyle=":")
    axes.grid(axis="y", visible=False)
    workers = " or ".join(map(str, worker_counts(algorithms))) or "several"
    axes.set(title=f"Speedup of the whole training with {workers} workers", xlabel="1 is the serial run's speed")


def gains_figure(study: StudyResults) -> Canvas | None:
    """Where each algorithm's serial run spends its time, beside what two of the modes gain."""
    algorithms = sorted(algorithms_of(study), key=lambda algorithm: -algorithm.collecting_share)
    if not algorithms:
        return None
    canvas = new_canvas((8.2, 1.6 + 0.4 * len(algorithms)), ncols=2, sharey=True, width_ratios=(1, 2.2))
    _draw_shares(canvas.panels[0], algorithms)
    _draw_speedups(canvas.panels[1], algorithms)
    canvas.legend(columns=2)
    return canvas


def curves_figure(study: StudyResults) -> Canvas | None:
    algorithms = algorithms_of(study)
    if not algorithms:
        return None
    columns = min(len(algorithms), 4)
    rows = math.ceil(len(algorithms) / columns)
    canvas = new_canvas((WIDE_INCHES, 0.7 + 1.7 * rows), nrows=rows, ncols=columns)
    for axes, algorithm in zip(canvas.panels, algorithms, strict=False):
        serial = algorithm.serial
        axes.plot(evaluation_steps(serial.record), evaluation_returns(serial.record), color=BLACK, linewidth=1.2)
        axes.axhline(serial.target or 0, color=GREY, linewidth=1, linestyle="--", label="target")
        axes.set_title(f"{algorithm.name} on {serial.settings['env']}", fontsize=9)
        axes.set_xlim(left=0)
        axes.xaxis.set_major_locator(MaxNLocator(3))
        axes.xaxis.set_major_formatter(EngFormatter(sep=""))
    canvas.drawing.supylabel("evaluation return", fontsize=10)
    canvas.legend(columns=1, note="The horizontal axes count environment steps.")
    return canvas
