"""Gains over a control, on learning curves whose steps to the target are known."""

from __future__ import annotations

import math
from typing import Any

import pytest
from plots.render.blocks import Table
from plots.verdicts.controls import GAIN, LOSS, NO_GAIN, control_table
from plots.verdicts.rules import Rules

from prl.report.records import RecordSet
from prl.study.planning.study import study_named

ROWS = [{"cell": "meetings-every-8", "label": "rarely"}]


def training(workers: int, rounds_to_target: float) -> dict[str, Any]:
    """Twenty rounds of 100 steps for each worker. Several workers overshoot the planned steps a little."""
    curve = [
        {"steps": 100 * workers * number, "evaluation_return": 500.0 if number >= rounds_to_target else 10.0}
        for number in range(1, 21)
    ]
    return {
        "configuration": {"workers": workers, "steps": 2000 * workers},
        "counts": {"environment_steps": 2000 * workers + 50 * (workers - 1)},
        "curve": curve,
    }


def table_of(runs: dict[str, dict[str, Any]]) -> Table:
    seeds = {f"communication.meetings-{cell}": dict.fromkeys(range(1, 9), run) for cell, run in runs.items()}
    rules = Rules(RecordSet({"cells": {}}, {}, seeds, {}, None), "communication")
    return control_table(rules, "communication.synchronisation_gain", ROWS, "one worker")


@pytest.mark.parametrize(
    ("together", "alone", "gain", "outcome"),
    [(5, 10, 2, GAIN), (10, 10, 1, NO_GAIN), (math.inf, 10, 0.5, LOSS), (math.inf, math.inf, 1, NO_GAIN)],
)
def test_the_gain_is_in_steps_of_each_worker(together: float, alone: float, gain: float, outcome: str) -> None:
    table = table_of({"every-8": training(2, together), "alone": training(1, alone)})
    assert float(table.rows[0].cells[3]) == gain
    assert table.rows[0].cells[-1] == outcome
    assert table.rows[0].cells[0] == "rarely"
    assert "one worker" in table.title


def test_nothing_is_found_without_the_control() -> None:
    table = table_of({"every-8": training(2, 5)})
    assert not table.rows[0].measured
    assert table.rows[0].cells[-1] not in (GAIN, LOSS, NO_GAIN)


@pytest.mark.parametrize("name", ["communication", "gossip", "parameter_servers"])
def test_a_control_gives_each_worker_the_same_budget(name: str) -> None:
    study = study_named(name)
    cells = {cell.name: cell for cell in study.cells}
    for declaration in study.comparisons:
        if declaration.quantity == "plots.verdicts.controls:steps_per_worker":
            for row in declaration.rows(cells):
                assert len({cells[cell].length({}) / cells[cell].workers for cell in row}) == 1, row
