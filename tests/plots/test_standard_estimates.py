"""The estimates of the standard page: baselines, bounds and targets."""

import math

import pytest
from standard_study import PAIR, STEPS, SWEEP, change, curve, estimates_of, group_of, model_records, study_of

from prl.report.standard.figures import curves_of
from prl.study.quantities import QUANTITIES


def test_strong_scaling_follows_amdahls_law_and_is_exported():
    records = model_records(SWEEP)
    exported = list(study_of(records).estimates.values())
    threads, _ = curves_of(group_of(records))
    assert [cell.workers for cell in threads] == [2, 4, 8, 16, 32, 64]
    for cell in threads:
        speedup, efficiency = cell.estimates["speedup"], cell.estimates["efficiency"]
        assert speedup.value == pytest.approx(1 / (0.1 + 0.9 / cell.workers))
        assert efficiency.value == pytest.approx(speedup.value / cell.workers)
        assert speedup.bound == cell.workers
        assert speedup in exported and efficiency in exported
    assert not any(row.faults for row in exported)
    assert estimates_of(records, "threads-4")["weights_bytes"].value == 12_000


def test_all_reduce_threads_count_once_although_their_records_also_call_them_learner_threads():
    records = model_records(SWEEP, seeds=1)
    records.runs["mine.g-threads-4"][1]["configuration"] |= {"agreement": "all-reduce", "learner_threads": 4}
    estimates = estimates_of(records, "threads-4")
    assert estimates["speedup"].bound == 4
    assert estimates["efficiency"].value == pytest.approx(estimates["speedup"].value / 4)


def test_the_interval_of_a_share_ends_at_the_whole_time():
    records = model_records(SWEEP, seeds=2)
    records.runs["mine.g-mpi-2"][1]["communication"]["weights"]["transfer_seconds"] /= 100
    assert estimates_of(records, "mpi-2")["transfer_share"].high == 1


def test_weak_scaling_has_a_bound_only_where_the_environments_grow_in_proportion():
    source = SWEEP.replace("options = {", 'scaling = "weak"\noptions = { envs = "{4*workers}",')
    records = model_records(source + 'cells.more = { collect = "threads", workers = 2, envs = 64 }', seeds=1)
    speedup = estimates_of(records, "threads-8")["speedup"]
    assert (speedup.bound, speedup.faults) == (8, ())
    assert estimates_of(records, "more")["speedup"].bound is None


def test_a_speedup_above_its_bound_fails_unless_the_mode_saves_updates():
    records = model_records(SWEEP, seeds=3)
    change(records, "threads-2", steps_per_second=1e7, seconds={})
    assert estimates_of(records, "threads-2")["speedup"].faults
    change(records, "threads-2", counts={"environment_steps": STEPS, "updates": 25})
    assert not estimates_of(records, "threads-2")["speedup"].faults


def test_a_target_is_held_and_seeds_that_miss_it_count():
    records = model_records("target_return = 5\ngroups.g.cells.serial = {}")
    assert estimates_of(records, "serial")["held_steps"].value == 5000
    for seed in (1, 2, 3, 4):
        records.runs["mine.g-serial"][seed]["curve"] = curve([9, 0] * 5)
    estimates = estimates_of(records, "serial")
    assert estimates["held_share"].value == pytest.approx(2 / 6)
    assert (estimates["held_steps"].value, estimates["held_steps"].n) == (math.inf, 6)
    change(records, "serial", curve=curve([9, 9]))
    assert "held_share" not in estimates_of(records, "serial")


def test_each_cell_gets_the_serial_run_of_its_own_problem_or_else_the_fewest_workers():
    records = model_records("""
        [groups.g.cells]
        long = { n-epochs = 8 }
        short = { n-epochs = 2 }
        short-threads = { n-epochs = 2, collect = "threads", workers = 2 }
        eight = { env = "Acrobot-v1", collect = "threads", workers = 8 }
        two = { env = "Acrobot-v1", collect = "threads", workers = 2 }
    """)
    for cell, baseline, bound in (("short", "long", None), ("short-threads", "short", 2), ("eight", "two", None)):
        speedup = estimates_of(records, cell)["speedup"]
        assert (speedup.baseline, speedup.bound, speedup.faults) == (f"mine.g-{baseline}", bound, ())
    assert estimates_of(records, "eight")["efficiency"].value == pytest.approx(speedup.value / 4)


def test_a_sweep_that_takes_more_hosts_as_it_grows_is_one_curve():
    records = model_records(SWEEP, seeds=1)
    for workers in (2, 4, 8, 16, 32, 64):
        change(records, f"mpi-{workers}", hosts=list("abcdefgh")[:workers])
    assert [cell.hosts for cell in curves_of(group_of(records))[-1]] == [2, 4, 8, 8, 8, 8]


def test_a_standard_id_cannot_get_another_meaning():
    with pytest.raises(ValueError, match="speedup"):
        model_records(SWEEP + '[[comparison]]\nid = "speedup"\nquantity = "wall_seconds"\nsubjects = "g-*"')


def test_no_target_is_held_before_the_first_evaluation():
    records = model_records(PAIR, seeds=3)
    for seed in (1, 2):
        records.runs["mine.g-serial"][seed]["curve"] = curve([9] * 10)
    assert estimates_of(records, "serial")["held_steps"].low == 1000


def test_a_kind_without_bytes_keeps_its_transfer_time():
    record = {"counts": {"rounds": 4}, "communication": {"control": {"bytes": 0, "transfer_seconds": 0.002}}}
    assert QUANTITIES["control_milliseconds"](record) == pytest.approx(0.5)
    assert math.isnan(QUANTITIES["control_bytes"](record))


def test_a_pipeline_waits_only_as_long_as_its_learner():
    record = {"configuration": {"schedule": "pipelined"}, "seconds": {"collect": 0.8, "learn": 0.2}}
    record["communication"] = {"trajectories": {"waiting_seconds": 0.8}, "control": {"waiting_seconds": 0.3}}
    assert QUANTITIES["waiting_share"](record) == pytest.approx(0.8)
