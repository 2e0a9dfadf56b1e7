"""Speedup, time by phase, communication and convergence on real simulators, and how well a synthetic cost predicts."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from functools import partial

import numpy as np

from experiments.documents import Documents
from experiments.study import Study
from plots.evidence import Judged
from plots.learning import held_from
from plots.records import RecordSet
from plots.render.blocks import Block, Heading, Paragraph, Row, Table
from plots.render.formats import NOTHING, interval, number, percent, size, whole
from plots.rules import Rules, final_return, steps_per_second
from plots.studies import Stated
from plots.studies.real_workloads import quantities as quantity
from plots.studies.real_workloads.figures import convergence_figure, phases_figure
from prl.statistics import Estimate, bootstrap, median

# A row's labels and the configurations that it needs. Its figures are made from their names.
Entry = tuple[Sequence[str], list[str]]
Figures = Callable[..., Sequence[str]]


def _table(rules: Rules, name: str, title: str, columns: str, entries: Sequence[Entry], figures: Figures) -> Table:
    heads, rows = (*columns.split("|"), "n"), []
    for labels, cells in entries:
        if why := rules.why_not(cells):
            rows.append(Row((*labels, *[NOTHING] * (len(heads) - len(labels) - 1), str(why)), measured=False))
            continue
        last = labels[-1] + (" (more workers than cores)" if rules.oversubscribed(cells[0]) else "")
        rows.append(Row((*labels[:-1], last, *figures(rules, *cells), str(len(rules.seeds(cells[0]))))))
    return Table(f"real.{name}", title, heads, tuple(rows), frozenset(range(len(entries[0][0]), len(heads))))


def _with_interval(estimate: Estimate | None) -> tuple[str, str]:
    return (NOTHING, NOTHING) if estimate is None else (number(estimate.value), interval(estimate))


def _speedup(rules: Rules, cell: str, serial: str) -> tuple[str, str]:
    return ("1", NOTHING) if cell == serial else _with_interval(rules.paired(cell, serial, steps_per_second))


def _speed(rules: Rules, cell: str, serial: str) -> list[str]:
    phases = (rules.estimate(cell, partial(quantity.round_milliseconds, phase)) for phase in ("collect", "learn"))
    speed = whole(rules.estimate(cell, steps_per_second).value)
    return [speed, *_speedup(rules, cell, serial), *(number(phase.value) for phase in phases)]


def _communication(rules: Rules, cell: str) -> list[str]:
    purposes, times = ("weights", "trajectories", "gradients"), ("transfer_seconds", "waiting_seconds")
    return [
        *(size(rules.estimate(cell, partial(quantity.round_bytes, purpose)).value) for purpose in purposes),
        *(percent(rules.estimate(cell, partial(quantity.communication_share, time)).value) for time in times),
    ]


def _prediction(rules: Rules, twin: str, cell: str, serial: str) -> list[str]:
    return [
        number(rules.estimate(twin, quantity.step_cost_microseconds).value),
        " ".join(_with_interval(rules.estimate(twin, quantity.predicted_speedup))) if cell != serial else "1",
        " ".join(_speedup(rules, cell, serial)) if cell != serial else "1",
        *_with_interval(rules.paired(twin, cell, steps_per_second)),
    ]


def _convergence(target: float, in_a_row: int, rules: Rules, cell: str) -> list[str]:
    steps, seconds = (
        rules.values(cell, partial(held_from, threshold=target, in_a_row=in_a_row, axis=axis))
        for axis in ("steps", "seconds")
    )
    return [
        whole(rules.estimate(cell, steps_per_second).value),
        f"{sum(map(math.isfinite, steps))}/{len(steps)}",
        *_with_interval(bootstrap([steps], median, positive=True)),
        *_with_interval(bootstrap([seconds], median, positive=True)),
        whole(rules.mean(cell, final_return).value),
    ]


def _returns(rules: Rules, cell: str) -> list[str]:
    return [
        *_with_interval(rules.mean(cell, quantity.last_training_return)),
        *_with_interval(rules.mean(cell, final_return)),
        number(float(np.min(rules.values(cell, final_return)))),
    ]


def _speed_blocks(study: Study, rules: Rules, stated: Stated) -> list[Block]:
    experiment = study.experiment("real.speedup")
    workloads, modes = experiment.parameters["workloads"], experiment.parameters["modes"]
    rows = [((name, label), group, mode) for group, name in workloads.items() for mode, label in modes.items()]
    planned = {cell.name.partition(".")[2] for cell in study.cells}
    figure = phases_figure(rules, workloads, modes)
    return [
        Heading(3, "Speedup and communication"),
        stated(experiment),
        _table(
            rules,
            "speedup",
            "Speedup over the serial run, and time by phase",
            "environment|parallel mode|steps/s|speedup|95 % interval|collect, ms a round|learn, ms per round",
            [(labels, [f"{group}-{mode}", f"{group}-serial"]) for labels, group, mode in rows],
            _speed,
        ),
        *([figure] if figure else []),
        _table(
            rules,
            "communication",
            "Bytes a round between workers, and shares of worker 0's time",
            "environment|parallel mode|weights|trajectories|gradients|transfer|waiting",
            [(labels, [f"{group}-{mode}"]) for labels, group, mode in rows if mode != "serial"],
            _communication,
        ),
        Paragraph(
            "What a worker exchanges with its own Python interpreter counts as collection time. "
            "In a pipeline, waiting adds up the learner's and that of the thread that collects beside it."
        ),
        Heading(3, "Does a synthetic step cost predict the simulator?"),
        stated(study.experiment("real.prediction")),
        _table(
            rules,
            "prediction",
            "A built-in environment with --step-cost busy:T in the simulator's place",
            "environment|parallel mode|T, us|predicted speedup|real speedup|steps/s, predicted over real|95 % interval",
            [
                (labels, [f"{group}-{name}" for name in (f"busy-{mode}", mode, "serial")])
                for labels, group, mode in rows
                if f"{group}-busy-{mode}" in planned
            ],
            _prediction,
        ),
    ]


def _learning_blocks(study: Study, rules: Rules, stated: Stated) -> list[Block]:
    convergence, returns = study.experiment("real.convergence"), study.experiment("real.returns")
    target, labels = convergence.parameters["target"], study.experiment("real.speedup").parameters["modes"]
    modes = {f"pendulum-{mode}": labels[mode] for mode in convergence.parameters["modes"]}
    figure = convergence_figure(rules, modes, target)
    return [
        Heading(3, "Convergence"),
        stated(convergence),
        _table(
            rules,
            "convergence",
            f"PPO on InvertedPendulum-v5: steps and seconds until a return of {target:g} is held",
            "parallel mode|steps/s|seeds that hold it|steps|95 % interval|seconds|95 % interval|final return",
            [([label], [cell]) for cell, label in modes.items()],
            partial(_convergence, target, rules.method.in_a_row),
        ),
        *([figure] if figure else []),
        Heading(3, "Returns beside published ones"),
        stated(returns),
        _table(
            rules,
            "returns",
            "Mean returns after 1M steps",
            "environment|settings|published|training|95 % interval|evaluation|95 % interval|worst seed's evaluation",
            [(labels, [f"returns-{name}"]) for name, labels in returns.parameters["rows"].items()],
            _returns,
        ),
    ]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules = Rules(records, study.name)
    return [*_speed_blocks(study, rules, stated), *_learning_blocks(study, rules, stated)]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    """The documents claim nothing about these simulators."""
    return []
