"""The PPO document's tables beside ours, and what its own figures imply."""

import math
import re
from dataclasses import replace

import pytest
from prl.suite.plots.ppo import audit, quantities, reported, timing
from study_runs import row_of, stored_with, with_runs

from prl.report.pages import markdown_text
from prl.report.results import Results
from prl.study.planning.study import study_named


@pytest.fixture
def ppo(reference):
    return reference.studies["ppo"]


def with_cores(runs):
    return [{**run, "oversubscribed": False} for run in runs]


def test_each_row_has_the_reported_figure_and_the_estimates_of_its_configurations(ppo):
    row = row_of(ppo.item("speedup"), "parallel PPO")
    assert (row["steps"], row["speedup, reported"].value, row["steps/s, reported"]) == ("sleeping", 3.2, 782)
    assert row["speedup, reconstruction"].id == "ppo.speedup:wait.torch-parallel-4/wait.torch-single"
    assert row["speedup, prl"].id == "ppo.speedup:wait.processes-4/wait.serial"
    assert ppo.item("scaling").column("workers") == [1, 2, 4, 8, 16, 2]


def test_real_steps_are_comparable_only_where_amdahls_law_allows_the_reported_speedup(reference, ppo):
    assert row_of(ppo.item("scaling"), "real")["comparable"] == "no"
    (limited,) = reported.out_of_reach(ppo)
    assert limited.limit == pytest.approx(ppo.estimate("amdahl_limit", "as_is.torch-ray-2").value)
    # The runs with sleeping steps learn for only 5 % of their time.
    runs = {f"as_is.{cell}": ppo.runs(f"wait.{cell}") for cell in ("torch-single", "torch-ray-2")}
    reachable = stored_with(reference, "ppo", runs)
    assert row_of(reachable.item("scaling"), "real")["comparable"] == "yes"
    assert not reported.out_of_reach(reachable)


def test_a_table_has_the_most_realistic_steps_for_which_its_largest_row_had_cores(reference, ppo):
    for regime, steps in (("as_is", "real"), ("busy", "CPU-bound")):
        study = stored_with(reference, "ppo", {f"{regime}.mpi-8": with_cores(ppo.runs(f"{regime}.mpi-8"))}, cores=8)
        assert set(study.item("speedup").column("steps")) == {steps}
        assert study.item("scaling").column("steps")[0] == "sleeping"


def test_vector_processes_need_a_core_for_their_main_process(reference):
    assert not reported.has_cores(stored_with(reference, "ppo", cores=2), "as_is.torch-parallel-2")
    runs = with_cores(reference.studies["ppo"].runs("as_is.torch-parallel-2"))
    for cores in (2, 3):
        study = stored_with(reference, "ppo", {"as_is.torch-parallel-2": runs}, cores)
        assert reported.has_cores(study, "as_is.torch-parallel-2") == (cores == 3)


def test_convergence_prefers_pytorchs_initial_weights(reference, ppo):
    assert row_of(ppo.item("convergence"), "parallel PPO")["final return, prl"].subject == "learning.uniform-n4"
    without = stored_with(reference, "ppo", {"learning.uniform-n1": [], "learning.uniform-n4": []})
    assert row_of(without.item("convergence"), "parallel PPO")["final return, prl"].subject == "learning.document-n4"


def test_communication_shows_deliveries_only_if_both_programs_timed_them(reference, ppo):
    row = row_of(ppo.item("communication"), "together")
    assert row["ms, reported"].value == pytest.approx(191)
    assert row["ms, prl"].estimate.comparison == "ppo.transfer_delivery_seconds"
    runs = []
    for run in ppo.runs("wait.mpi-8"):
        traffic = {kind: {**counts, "mean_delivery_seconds": math.nan} for kind, counts in run["communication"].items()}
        runs.append({**run, "communication": traffic})
    row = row_of(stored_with(reference, "ppo", {"wait.mpi-8": runs}).item("communication"), "together")
    assert row["ms, reconstruction"].estimate.comparison == "ppo.transfer_seconds"


def test_a_run_with_other_weights_is_counted(reference, ppo):
    assert set(ppo.item("digests").column("runs that differ")) == {0}
    other = [{**run, "parameters_digest": "0"} for run in ppo.runs("bits.mpi-4")]
    assert stored_with(reference, "ppo", {"bits.mpi-4": other}).item("digests").column("runs that differ")[0] == 1


def test_the_phases_add_up_to_the_time_of_a_step(ppo):
    run = ppo.runs("wait.mpi-8")[0]
    assert sum(timing.phase_seconds(run).values()) == pytest.approx(1 / run["steps_per_second"], rel=0.01)


def test_shares_grow_for_each_doubling_and_only_between_equal_rounds(ppo):
    few, many = ppo.runs("wait.mpi-2")[0], ppo.runs("wait.mpi-8")[0]
    growth = quantities.transfer_share(many) - quantities.transfer_share(few)
    assert quantities.share_growth(many, few) == pytest.approx(growth / 2)
    assert math.isnan(quantities.share_growth(many, ppo.runs("wait.serial")[0]))


def test_the_fit_finds_the_serial_share_of_exact_speedups():
    assert audit.fitted_share({workers: audit.amdahl_speedup(workers, 0.07) for workers in (2, 8)}) == pytest.approx(
        0.07
    )


def test_the_reported_communication_implies_a_round_and_a_part_of_the_loss(ppo):
    seconds, _, lost, explained = ppo.item("implied").column("value")
    assert (seconds, lost, explained.value) == pytest.approx((1.388, 0.468, 0.408), abs=1e-3)


def test_the_reported_returns_are_called_impossible_only_above_the_optimum(reference, ppo):
    assert audit.unreachable_optimum(ppo) == pytest.approx(-137, abs=1)
    optimum = reference.records.optimum | {"extrapolated": {"mean_return": -126.0, "error": 0.1}}
    assert audit.unreachable_optimum(Results(replace(reference.records, optimum=optimum)).studies["ppo"]) is None


def test_without_runs_only_the_audit_has_tables():
    study = with_runs("ppo", {})
    tables = [view.file for view in study.file.views] + [table.id for table in study.file.function_tables]
    assert [name for name in tables if study.item(name)] == ["amdahl_fit", "implied"]


def test_the_documents_tables_fit_on_the_first_page(reference):
    words = markdown_text("documents/tables", {"results": reference}).split()
    assert 400 < sum(bool(re.search(r"\w", word)) for word in words) <= 750


def test_all_rows_of_the_documents_tables_have_one_network():
    for cell in study_named("ppo").cells:
        if not cell.name.startswith("learning.") or cell.name.startswith(("learning.document", "learning.uniform")):
            # The GPU's kernels have only linear heads.
            expected = "none" if cell.name in ("as_is.gpu", "as_is.serial-linear") else "256"
            assert cell.option("value-hidden") == expected, cell.name
            assert cell.option("preset") == "d4-faithful" or cell.option("activation") == "relu", cell.name
