"""The quantities and figures that any study can name."""

import pytest
from prl.suite.plots import common
from study_runs import with_runs

from prl.study.planning.study import study_named


def training(workers, rounds_to_target):
    """Twenty rounds of 100 steps for each worker. Several workers overshoot the planned steps a little."""
    rounds = range(1, 21)
    return {
        "configuration": {"workers": workers, "steps": 2000 * workers},
        "counts": {"environment_steps": 2000 * workers + 50 * (workers - 1)},
        "curve": [{"steps": 100 * workers * at, "evaluation_return": float(at >= rounds_to_target)} for at in rounds],
    }


def test_steps_count_for_each_worker_and_runs_that_miss_tie():
    assert common.steps_per_worker(training(2, 4), target=1, in_a_row=5) == 400
    assert {common.steps_per_worker(training(workers, 99), target=1, in_a_row=5) for workers in (1, 2)} == {2000}


@pytest.mark.parametrize("name", ["communication", "gossip", "parameter_servers"])
def test_a_control_gives_each_worker_the_same_budget(name):
    study = study_named(name)
    cells = {cell.name: cell for cell in study.cells}
    gains = [entry for entry in study.comparisons if entry.quantity == "plots.common:steps_per_worker"]
    assert gains
    for row in (row for entry in gains for row in entry.rows(cells)):
        assert len({cells[cell].length({}) / cells[cell].workers for cell in row}) == 1, row


def test_lines_have_a_comparisons_values_over_a_setting(reference):
    study = reference.studies["rules"]
    line = study.item("return_by_lag").draw().panels[0].lines[1]
    lags = [0, 1, 4, 16, 64]
    assert list(line.get_xdata()) == lags
    assert list(line.get_ydata()) == [study.estimate("mean_over_run", f"lag-uncorrected-{lag}").value for lag in lags]


def test_bars_are_stacked_from_a_tables_columns_in_a_panel_for_each_group(reference):
    study = reference.studies["three_ways"]
    panels = study.item("phase_bars").draw().panels
    learning = [bar.get_width() for axes in panels for bar in axes.containers[1]]
    assert len(panels) == 2
    assert learning == pytest.approx([cell.value for cell in study.item("phases").column("learning, us per step")])


@pytest.mark.parametrize("name", ["rules", "schedules", "three_ways", "hosts", "gossip"])
def test_a_figure_without_runs_is_left_out(name):
    study = with_runs(name, {})
    assert not any(study.item(figure.id).files() for figure in study.file.figures)
