"""Parameter servers' quantities on curves whose slopes and passages are known."""

from __future__ import annotations

import math
from types import SimpleNamespace
from typing import Any, cast

import numpy as np
import pytest

from prl.study.documents import load_documents
from prl.study.planning.study import study_named
from prl.report.estimates.declared import built_in_table
from prl.report.records import RecordSet
from plots.parameter_servers import judge_asynchronous, judge_faster_per_update
from plots.parameter_servers.quantities import changes_to, drawdown, oscillation, slope, transitions_to
from plots.tabular.runs import Tabular
from plots.tables.declared import filled_table
from plots.verdicts import Kind


def record(errors: list[float], merges: int = 0) -> dict[str, Any]:
    """Looks every 1,000 steps; the largest |Q*| is 4."""
    steps = 1000 * len(errors)
    return {
        "curve": [{"steps": 1000 * (i + 1), "error": error} for i, error in enumerate(errors)],
        "optimum": {"largest_value": 4.0},
        "counts": {"environment_steps": steps, "updates": steps, "merges": merges},
    }


@pytest.mark.parametrize("power", [-0.1, -0.3, 0.0])
def test_a_power_law_has_its_slope_and_no_oscillation(power: float) -> None:
    run = record([3.0 * (i + 1) ** power for i in range(200)])
    assert slope(run) == pytest.approx(power, abs=1e-9)
    assert oscillation(run) == pytest.approx(0.0, abs=1e-9)


def test_the_slope_is_of_the_last_twentieth_on() -> None:
    late = [3.0 * (i + 1) ** -0.3 if i >= 9 else 100.0 for i in range(200)]
    assert slope(record(late)) == pytest.approx(-0.3, abs=1e-9)


def test_oscillation_is_the_spread_about_the_line() -> None:
    generator = np.random.default_rng(1)
    swings = [oscillation(record(list(10 ** generator.normal(0.0, 0.2, 200)))) for _ in range(200)]
    assert np.mean(swings) == pytest.approx(0.2, rel=0.05)


def test_passages_count_transitions_and_changes_of_the_table() -> None:
    run = record([1.0, 0.5, 0.2, 0.4], merges=40)
    assert transitions_to(run, 0.05) == 3000.0
    assert changes_to(run, 0.05) == 30.0
    assert changes_to(record([1.0, 0.1]), 0.05) == 2000.0  # a single learner: its updates
    assert math.isinf(changes_to(run, 0.01))


def test_what_merges_undo_is_shown_against_updates_of_single_cells() -> None:
    def run(passage: int, agreement: str, rate: float = 1.0) -> dict[str, Any]:
        errors = [1.0] * (passage - 1) + [0.1] * (20 - passage)
        configuration = {"agreement": agreement, "schedule": "free-running", "merge_rate": rate, "refresh_after_merge": True}
        return {**record(errors), "configuration": configuration, "oversubscribed": False}

    runs = {
        "parameter_servers.servers-shared-2": {seed: run(4, "shared") for seed in range(3)},
        "parameter_servers.servers-whole-2": {seed: run(8, "server") for seed in range(3)},
        "parameter_servers.servers-merge-2": {seed: run(20, "server", 0.5) for seed in range(3)},
    }
    records = cast(RecordSet, SimpleNamespace(runs=runs, missing={}))
    rows = {row.cells[0]: row for row in filled_table(built_in_table("parameter_servers", "D2.undone"), records).rows}
    assert rows["one shared table"].cells[1:3] == ("4,000", "–")
    assert rows["asynchronous: merged, rate 1.0"].cells[1:3] == ("8,000", "2.00")
    assert rows["asynchronous: merged, rate 0.50"].cells[1] == "> 19,000"
    assert not rows["asynchronous: merged, rate 0.50, kept stale"].measured


@pytest.mark.parametrize(("random", "lake", "kind"), [(8, 8, Kind.CONFIRMED), (8, 2, Kind.MIXED), (2, 2, Kind.REFUTED)])
def test_a_winner_that_depends_on_the_mdp_is_mixed(random: int, lake: int, kind: Kind) -> None:
    looks = {"serial": 4, "average-2": 4, "merge-2": random, "lake-serial": 4, "lake-average-2": 4, "lake-merge-2": lake}
    runs = {f"parameter_servers.servers-{cell}": dict.fromkeys(range(8), record([1.0] * count + [0.1])) for cell, count in looks.items()}
    tabular = Tabular(RecordSet({"cells": {}}, {}, runs, {}, None), "parameter_servers")
    claim = judge_faster_per_update(study_named("parameter_servers").experiment("D2.c1"), load_documents(), tabular)
    assert claim.verdict.kind is kind
    assert ("FrozenLake" in claim.note) == (lake < 4)


@pytest.mark.parametrize("serial", [0.5, 4.0])
@pytest.mark.parametrize("rarely_averaged", [0.8, 1.2])
def test_the_note_on_speed_names_its_setting_and_follows_the_runs_beside_it(serial: float, rarely_averaged: float) -> None:
    rates = {"servers-serial": serial, "servers-average-2": 1.0, "servers-merge-2": 1.0, "forms-average": rarely_averaged, "forms-merge": 1.0}
    run = record([3.0 * (i + 1) ** -1.0 * (1 + i % 3) for i in range(200)]) | {"error": 0.1}
    runs = {f"parameter_servers.{cell}": dict.fromkeys(range(8), run | {"updates_per_second": rate}) for cell, rate in rates.items()}
    tabular = Tabular(RecordSet({"cells": {}}, {}, runs, {}, None), "parameter_servers")
    note = judge_asynchronous(study_named("parameter_servers").experiment("D2.c2"), load_documents(), tabular).note
    assert "every update" in note
    assert ("single learner" in note) == (serial > 1)
    assert ("16 updates" in note) == (rarely_averaged > 1)


@pytest.mark.parametrize(("returns", "expected"), [([10, 20, 500], 0), ([100, 50, 200, 150], (0.5 + 0.25) / 4)])
def test_drawdown_counts_only_falls_from_the_best_so_far(returns: list[float], expected: float) -> None:
    assert drawdown({"curve": [{"evaluation_return": value} for value in returns]}) == expected
