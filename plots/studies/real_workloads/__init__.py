"""Speedup, time by phase, communication and convergence on real simulators, and how well a synthetic cost predicts."""

from __future__ import annotations

from functools import partial

import numpy as np

from experiments.criteria.documents import Documents
from experiments.planning.study import Study
from plots.mode_tables import (
    COMMUNICATION,
    CONVERGENCE,
    communication,
    convergence,
    declared_speedup,
    mode_table,
    with_interval,
)
from plots.pages.standard.page import released_tables, standard_blocks
from plots.records import RecordSet
from plots.render.blocks import Block, Bullets, Caveat, Heading
from plots.render.formats import number, whole
from plots.render.text import Link
from plots.studies import Stated
from plots.studies.real_workloads import quantities as quantity
from plots.verdicts.evidence import Judged
from plots.verdicts.rules import Rules, final_return, steps_per_second


def _speed(rules: Rules, cell: str, serial: str) -> list[str]:
    phases = (rules.estimate(cell, partial(quantity.round_milliseconds, phase)) for phase in ("collect", "learn"))
    speed = whole(rules.estimate(cell, steps_per_second).value)
    return [speed, *declared_speedup(rules, cell, serial), *(number(phase.value) for phase in phases)]


def _prediction(rules: Rules, twin: str, cell: str, serial: str) -> list[str]:
    predicted = rules.estimates.of("real_workloads.stand_in_speedup", twin)
    return [
        number(rules.estimate(twin, quantity.step_cost_microseconds).value),
        " ".join(with_interval(predicted)) if cell != serial else "1",
        " ".join(declared_speedup(rules, cell, serial)) if cell != serial else "1",
        *with_interval(rules.estimates.of("real_workloads.stand_in_over_simulator", twin)),
    ]


def _returns(rules: Rules, cell: str) -> list[str]:
    return [
        *with_interval(rules.mean(cell, quantity.last_training_return)),
        *with_interval(rules.mean(cell, final_return)),
        number(float(np.min(rules.values(cell, final_return)))),
    ]


def _mode_rows(study: Study) -> list[tuple[tuple[str, str], str, str]]:
    """The labels, the group and the mode of each."""
    parameters = study.experiment("real.speedup").parameters
    modes = parameters["modes"].items()
    return [((name, label), group, mode) for group, name in parameters["workloads"].items() for mode, label in modes]


def _released(study: Study, rules: Rules) -> Block:
    rows = _mode_rows(study)
    learning = study.experiment("real.convergence").parameters
    modes = study.experiment("real.speedup").parameters["modes"]
    return released_tables(
        mode_table(
            rules,
            "real.speedup",
            "Speedup over the serial run in the first rounds, and time by phase",
            "environment|parallel mode|steps/s|speedup|95 % interval|collect, ms a round|learn, ms per round",
            [(labels, [f"{group}-{mode}", f"{group}-serial"]) for labels, group, mode in rows],
            _speed,
        ),
        mode_table(
            rules,
            "real.communication",
            "Bytes a round between workers, and shares of worker 0's time",
            f"environment|parallel mode|{COMMUNICATION}",
            [(labels, [f"{group}-{mode}"]) for labels, group, mode in rows if mode != "serial"],
            communication,
        ),
        mode_table(
            rules,
            "real.convergence",
            f"PPO on InvertedPendulum-v5: steps and seconds until a return of {learning['target']:g} is held",
            f"parallel mode|{CONVERGENCE}",
            [([modes[mode]], [f"pendulum-{mode}"]) for mode in learning["modes"]],
            partial(convergence, learning["target"]),
        ),
    )


def _special_blocks(study: Study, rules: Rules, stated: Stated) -> list[Block]:
    planned = {cell.name.partition(".")[2] for cell in study.cells}
    returns = study.experiment("real.returns")
    return [
        Heading(3, "Does a synthetic step cost predict the simulator?"),
        stated(study.experiment("real.prediction")),
        mode_table(
            rules,
            "real.prediction",
            "A built-in environment with --step-cost busy:T in the simulator's place",
            "environment|parallel mode|T, us|predicted speedup|real speedup|steps/s, predicted over real|95 % interval",
            [
                (labels, [f"{group}-{name}" for name in (f"busy-{mode}", mode, "serial")])
                for labels, group, mode in _mode_rows(study)
                if f"{group}-busy-{mode}" in planned
            ],
            _prediction,
        ),
        Heading(3, "Returns beside published ones"),
        stated(returns),
        mode_table(
            rules,
            "real.returns",
            "Mean returns after 1M steps",
            "environment|settings|published|training|95 % interval|evaluation|95 % interval|worst seed's evaluation",
            [(labels, [f"returns-{name}"]) for name, labels in returns.parameters["rows"].items()],
            _returns,
        ),
    ]


def blocks(study: Study, documents: Documents, records: RecordSet, stated: Stated) -> list[Block]:
    rules = Rules(records, study.name)
    return [
        *standard_blocks(study, records, _special_blocks(study, rules, stated)),
        Caveat("The speedups cover the first rounds of training, with an untrained policy."),
        Bullets((Link("Whole trainings to a target return, with start-up", "whole_training"),)),
        stated(study.experiment("real.speedup")),
        stated(study.experiment("real.convergence")),
        _released(study, rules),
    ]


def judge(study: Study, documents: Documents, records: RecordSet) -> list[Judged]:
    """The documents claim nothing about these simulators."""
    return []
