"""The tables and the picture of the study `algorithms`, from the stored default run."""

from copy import deepcopy
from dataclasses import replace

import pytest
from matplotlib import pyplot as plt
from prl.suite.plots import algorithms
from standard_study import values

from prl.report.pages import markdown_text
from prl.report.results import Results
from prl.study.quantities import evaluation_steps


@pytest.fixture
def study(reference):
    return reference.studies["algorithms"]


def changed(reference, cell, change):
    """The study with changed copies of one configuration's runs, or without them if `change` is None."""
    runs = dict(reference.records.runs)
    stored = runs.pop(f"algorithms.{cell}")
    if change:
        runs[f"algorithms.{cell}"] = {replicate: deepcopy(dict(run)) for replicate, run in stored.items()}
        for run in runs[f"algorithms.{cell}"].values():
            change(run)
    return Results(replace(reference.records, runs=runs)).studies["algorithms"]


def row_of(table, algorithm):
    return dict(zip(table.columns, table.rows[table.column("algorithm").index(algorithm)].cells, strict=True))


def test_each_mode_has_its_own_speedup_and_a_machine_without_a_gpu_has_no_column_for_it(study, reference):
    table = study.item("speedup")
    assert len(table.rows) == 11 and not any("GPU" in column for column in table.columns)
    assert row_of(table, "DQN")["MPI"].estimate == study.by_id("run_speedup:dqn-mpi-2/dqn-serial")
    assert row_of(table, "PPO")["auto"].estimate == reference.by_id("stopwatch.run_speedup:cheetah-auto/cheetah-serial")


def test_the_steps_to_the_target_count_to_the_first_of_the_five_evaluations(study):
    row = row_of(study.item("convergence"), "TRPO")
    steps = evaluation_steps(study.runs("trpo-serial")[0])
    assert (row["steps to the target"].value, row["steps trained"].value) == pytest.approx((steps[-5], steps[-1]))


def test_all_reduce_counts_the_bytes_of_both_directions(study):
    cell = row_of(study.item("communication"), "DQN")["all-reduce: bytes per step"]
    assert cell.value * cell.scale == 2 * study.by_id("step_bytes:all_reduce-dqn-2").value


@pytest.mark.parametrize(
    ("cell", "heading", "shown"),
    [("dqn-auto", "digest of the weights", "not the same"), ("fresh-dqn", "return on fresh episodes", None)],
)
def test_other_weights_show_in_the_table_of_convergence(reference, cell, heading, shown):
    study = changed(reference, cell, lambda run: run.update(parameters_digest="other"))
    assert row_of(study.item("convergence"), "DQN")[heading] == shown


def test_a_missed_target_is_not_counted_as_steps(reference):
    study = changed(reference, "dqn-serial", lambda run: run["curve"][-1].update(evaluation_return=-500))
    assert row_of(study.item("convergence"), "DQN")["steps to the target"] == "missed"


def test_an_algorithm_without_a_serial_run_is_named_and_has_no_row(reference):
    study = changed(reference, "dqn-serial", None)
    assert "DQN" not in study.item("speedup").column("algorithm")
    assert "DQN" in markdown_text("studies/algorithms", {"study": study})


def test_the_picture_draws_the_speedups_of_the_table(study):
    canvas = algorithms.gains_figure(study)
    table = study.item("speedup")
    widths = sorted(bar.get_width() for bar in canvas.panels[1].patches)
    plt.close(canvas.drawing)
    assert widths == sorted(values(table, "threads") + values(table, "auto"))
