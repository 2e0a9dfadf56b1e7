"""The timed rounds hold all the work that they count. A sleep is never cut short, so load cannot break these bounds."""

import pytest
from program import ROUND_STEPS, train

WORKERS = 2
STEP_SECONDS = 0.0005
SLEEPING = f"--workers {WORKERS} --step-cost wait:{STEP_SECONDS}s"
ROLLOUT_SECONDS = ROUND_STEPS / WORKERS * STEP_SECONDS


def expect_collection_within_window(record):
    window = record["counts"]["environment_steps"] / record["steps_per_second"]
    assert window >= record["counts"]["rounds"] * ROLLOUT_SECONDS
    assert window >= max(worker["collect"] for worker in record["seconds"]["workers"])


@pytest.mark.parametrize("mode", ["threads", "processes --evaluate-every 1", "mpi", "threads --stop-after 2"])
def test_every_pipelined_round_holds_its_collection_and_learning_beside_it(tmp_path, mode):
    record = train(
        tmp_path, SLEEPING, f"--schedule pipelined --warmup-rounds 1 --rounds 3 --epochs 50 --collect {mode}"
    )
    expect_collection_within_window(record)
    for seconds in record["seconds"]["rounds"]:
        assert seconds["total"] >= ROLLOUT_SECONDS
        assert 0 < seconds["overlap"] <= seconds["learn"]


@pytest.mark.parametrize("warmup", [0, 2])
@pytest.mark.parametrize("mode", ["threads", "processes", "mpi", "threads --agreement hogwild"])
def test_asynchronous_workers_collect_nothing_outside_the_window(tmp_path, mode, warmup):
    options = f"--algorithm a2c --schedule async --warmup-rounds {warmup} --rounds 3 --evaluate-every 2"
    expect_collection_within_window(train(tmp_path, SLEEPING, options, f"--collect {mode}"))


@pytest.mark.parametrize("schedule", ["pipelined", "async"])
def test_the_time_between_rounds_counts_where_workers_use_it(tmp_path, schedule):
    """Between two rounds the parameters are checked and copied, which takes a while with so many."""
    large = "--algorithm a2c --hidden 700,700 --envs 1 --steps-per-round 1 --step-cost wait:10ms --rounds 40"
    record = train(tmp_path, large, f"--collect threads --workers 1 --schedule {schedule}")
    seconds = record["seconds"]
    assert seconds["workers"][0]["collect"] <= seconds["collect"] + seconds["learn"]
