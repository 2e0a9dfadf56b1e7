"""A stored plan whose cells have only their options, without `workers` and the other fields that follow from those."""

import csv
from statistics import mean

import pytest
from plots.pages.standard.groups import groups_of
from program import ROOT

from prl.report.command import write_report
from prl.report.records import load_records

RETURNS = ROOT / "tests/stored/4d877aed/returns"


def test_the_folder_is_redrawn_with_its_returns(tmp_path):
    write_report(RETURNS, tmp_path, only=["real_workloads"])
    runs = load_records(RETURNS).runs["real_workloads.returns-lander"].values()
    with (tmp_path / "tables/real_workloads/real.returns.csv").open() as file:
        (row,) = [row for row in csv.DictReader(file) if "LunarLander" in row["environment"]]
    stored = mean(run["final_evaluation"]["mean"] for run in runs)
    assert float(row["evaluation"]) == pytest.approx(stored, abs=1)


def test_a_cell_without_runs_has_the_mode_that_a_later_plan_would_give_it():
    def modes(folder):
        groups = groups_of(load_records(folder), "real_workloads")
        return {cell.name: (cell.label, cell.workers, cell.hosts) for group in groups for cell in group.cells}

    early = modes(RETURNS)
    assert early["real_workloads.cheetah-mpi"][1] == 2
    assert early.items() <= modes(ROOT / "tests/stored/4d877aed/records").items()
