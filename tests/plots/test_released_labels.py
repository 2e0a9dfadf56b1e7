"""The rows of the quick page's caveats and scaling curve, which programs select by the labels of da23f242."""

from types import SimpleNamespace

from plots.pages import scaling_curve
from plots.pages.grid import GPU, Grid, grid_caveats, grid_of
from plots.pages.quick import REFERENCE
from program import ROOT

from prl.modes import MODES
from prl.report.estimates.measured import Measured
from prl.report.records import load_records

LABELS = {
    "threads": "rollout threads",
    "processes": "rollout processes",
    "mpi": "rollout MPI ranks",
    "threads-all-reduce": "threads that share each update",
    "processes-all-reduce": "all-reduce, processes",
    "mpi-all-reduce": "all-reduce, MPI shared memory",
    "mpi-messages": "all-reduce, MPI messages",
    "learner-threads": "a learner thread for each network",
    "fitted-pipeline": "pipeline that fits the cores",
    "pipelined": "pipelined threads",
    "asynchronous": "asynchronous threads",
}
TOO_FAST = Measured(2.5, 2.4, 2.6, 6, cells=("cell", "cell"), bound=2.0)


def first_column(table):
    return [row.cells[0] for row in table.rows]


def rows_that_timed_other_rounds(path):
    records = load_records(path)
    rows = [row.cells for table in grid_caveats(grid_of(records), records) for row in table.rows]
    return {(mode, task) for mode, task, reason in rows if "rounds" in reason}


def test_asynchronous_rows_are_distrusted_only_if_they_timed_more_rounds_than_the_serial_run():
    assert rows_that_timed_other_rounds(ROOT / "tests/stored/fe86b803/quick.tar.xz") == {
        ("asynchronous threads", "PPO, HalfCheetah-v5"),
        ("asynchronous threads", "PPO, Acrobot-v1 in Python"),
    }
    assert rows_that_timed_other_rounds(REFERENCE) == set()


def test_the_caveats_keep_their_labels_in_the_csv_file():
    labels = LABELS | {GPU: "rollout threads, GPU learner"}
    grid = Grid(2, {"task": TOO_FAST}, {mode: {"task": TOO_FAST} for mode in labels})
    runs = {"cell": {1: {"counts": {"updates": 1, "rounds": 1, "environment_steps": 100}}}}
    (table,) = grid_caveats(grid, SimpleNamespace(runs=runs))
    assert first_column(table.data) == list(labels.values())
    assert first_column(table) == [grid.name(mode) for mode in labels]


def test_the_scaling_curve_keeps_its_labels_in_the_csv_file(monkeypatch, no_drawing):
    curves = {row.label: {2: TOO_FAST} for row in MODES if row.name in LABELS}
    monkeypatch.setattr(scaling_curve, "_curves", lambda _: curves)
    records = SimpleNamespace(plan={"cells": {"workers.curve-serial": {"title": "task"}}})
    _, _, table, _ = scaling_curve.curve_blocks(records)
    assert first_column(table.data) == list(LABELS.values())
    assert first_column(table) == list(curves)
