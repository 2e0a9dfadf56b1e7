"""The timed rounds hold all the work that they count. A sleep is never cut short, so load cannot break these bounds."""

import time

import pytest
from program import ROUND_STEPS, train

WORKERS = 2
STEP_SECONDS = 0.0005
SLEEPING = f"--workers {WORKERS} --step-cost wait:{STEP_SECONDS}s"
ROLLOUT_SECONDS = ROUND_STEPS / WORKERS * STEP_SECONDS

# The environment of worker 1 takes a while to make, and notes when it is ready.
SLOW_START = """
import pathlib
import time
import gymnasium

def make(worker_index=0):
    if worker_index == 2:
        time.sleep(1.5)
        pathlib.Path("ready").write_text(repr(time.monotonic()))
    return gymnasium.make("CartPole-v1")
"""


def window_of(record):
    return record["counts"]["environment_steps"] / record["steps_per_second"]


def expect_collection_within_window(record):
    window = window_of(record)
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
    options = f"--algorithm a2c --schedule async --warmup-rounds {warmup} --rounds 3 --collect {mode}"
    expect_collection_within_window(train(tmp_path, SLEEPING, options, "--evaluate-every 0"))
    # The rollouts that an evaluation waits for count with the time that all workers together would need for them.
    assert window_of(train(tmp_path, SLEEPING, options, "--evaluate-every 1")) >= 3 * ROLLOUT_SECONDS


@pytest.mark.parametrize("mode", ["threads", "mpi", "threads --agreement hogwild", "mpi --agreement server"])
def test_evaluations_do_not_charge_all_workers_for_a_straggler(tmp_path, mode):
    """Each evaluation waits for most of a slow rollout, so a window that held those waits would outlast them all."""
    options = "--algorithm a2c --schedule async --rounds 2 --evaluate-every 1 --evaluation-episodes 1"
    record = train(tmp_path, SLEEPING, options, f"--slow-worker 1:30 --min-share 0 --final-episodes 0 --collect {mode}")
    assert window_of(record) < record["seconds"]["workers"][1]["collect"]


@pytest.mark.parametrize(
    "mode",
    [
        "processes --schedule async",
        "mpi --schedule async",
        "threads --schedule async --agreement hogwild",
        "mpi --schedule async --agreement gossip",
        "processes",
        "mpi --schedule pipelined",
        "processes --inference learner",
        "mpi --inference learner",
        "mpi --agreement all-reduce",
        "processes --agreement server",
    ],
)
@pytest.mark.preloaded("gymnasium")
def test_the_window_begins_after_the_last_worker_is_ready(tmp_path, mode):
    (tmp_path / "slow.py").write_text(SLOW_START)
    options = "--env py:slow.py:make --algorithm a2c --workers 2 --envs 2 --final-episodes 0"
    record = train(tmp_path, options, f"--rounds 20 --evaluate-every 0 --collect {mode}")
    assert window_of(record) < time.monotonic() - float((tmp_path / "ready").read_text())
    assert record["seconds"]["start_up"] >= 1.5


@pytest.mark.parametrize("schedule", ["pipelined", "async"])
def test_the_time_between_rounds_counts_where_workers_use_it(tmp_path, schedule):
    """Between two rounds the parameters are checked and copied, which takes a while with so many."""
    large = "--algorithm a2c --hidden 700,700 --envs 1 --steps-per-round 1 --step-cost wait:10ms --rounds 40"
    record = train(tmp_path, large, f"--collect threads --workers 1 --schedule {schedule}")
    seconds = record["seconds"]
    assert seconds["workers"][0]["collect"] <= seconds["collect"] + seconds["learn"]
