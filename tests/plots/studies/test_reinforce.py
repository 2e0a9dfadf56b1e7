"""REINFORCE: the calibrated step cost, the projected seconds, and the survey's table."""

import pytest
import synthetic
import synthetic_reinforce as model
from study_runs import row_of, stored_with

from prl.study.costs.reinforce_cost import calibrate, target_seconds
from prl.study.documents import load_documents
from prl.study.planning.study import study_named
from prl.suite.plots import reinforce

HELD_OUT = 50
PAYING = f"1,20,30,40,{HELD_OUT}"


def training(workers, paying=PAYING, cost="wait:280us"):
    options = {"collect": "processes" if workers > 1 else "serial", "workers": workers, "step-cost": cost}
    cell = next(cell for cell in study_named("reinforce").cells if cell.name == "reinforce.wait-serial")
    options = dict(cell.options) | options | {"rounds": 200, "cost-rounds": paying}
    words = [word for name, value in options.items() if value for word in (f"--{name}", str(value))]
    return synthetic.make_record(["train", *words], 0.0)


def test_the_calibrated_cost_makes_the_serial_training_last_the_reported_minutes():
    record = {"counts": {"environment_steps": 6_000_000}, "seconds": {"rounds": [{"total": 0.02}] * 200}}
    found = calibrate(record, "x.json", target_seconds(load_documents()))
    assert 200 * 0.02 + 6_000_000 * found["step_cost_seconds"] == pytest.approx(30 * 60, rel=1e-4)
    with pytest.raises(ValueError, match="without any step cost"):
        calibrate(record, "x.json", 3.0)


@pytest.mark.parametrize("workers", [1, 4])
def test_projected_seconds_are_those_of_a_training_in_which_every_epoch_pays(workers):
    projected = reinforce.compose(training(workers), HELD_OUT)
    whole = training(workers, ",".join(map(str, range(1, 201))))
    assert projected.seconds == pytest.approx(reinforce.training_seconds(whole), rel=5e-3)
    assert (projected.factor, projected.predicted) == pytest.approx((model.FACTOR, 1), rel=5e-3)


def test_the_held_out_epoch_is_no_part_of_what_predicts_it():
    record = training(1)
    plain = reinforce.compose(record, HELD_OUT)
    record["seconds"]["rounds"][HELD_OUT - 1]["total"] *= 2
    longer = reinforce.compose(record, HELD_OUT)
    assert (longer.seconds, longer.predicted) == pytest.approx((plain.seconds, plain.predicted / 2))


def test_at_the_break_even_cost_both_modes_take_the_same_time():
    serial, pool = (training(workers, "", "none") for workers in (1, 4))
    cost = reinforce.break_even_seconds(pool, serial)
    steps = reinforce.epoch_steps(serial).sum()
    with_pool = reinforce.training_seconds(pool) + cost * steps * (1 + model.IMBALANCE) / 4
    assert reinforce.training_seconds(serial) + cost * steps == pytest.approx(with_pool, rel=1e-4)


def test_the_surveys_table_has_its_headline_and_the_returns_of_the_last_epoch(reference):
    study = reference.studies["reinforce"]
    row = row_of(study.item("reinforce"), "parallel, 4 processes")
    assert (row["speedup, reported"].value, row["timed steps"]) == (3.75, "sleeping")
    last = [run["curve"][199]["training_return"] for run in study.runs("learning-capped-n4")]
    assert row["return, prl (limit 200)"].value == pytest.approx(sum(last) / len(last))


def test_the_listings_speedup_can_be_judged_only_after_all_epochs(reference):
    name = "whole_listing_speedup:program-pool-4/program-serial"
    study = reference.studies["reinforce"]
    assert study.by_id(name) is None
    run = study.runs("program-pool-4")[0]
    whole = {**run, "seconds": {**run["seconds"], "rounds": run["seconds"]["rounds"][:1] * 200}}
    assert stored_with(reference, "reinforce", {"reinforce.program-pool-4": [whole]}).by_id(name)
