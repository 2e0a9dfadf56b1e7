"""--order round-robin: one seed has one digest and one learning curve, however the workers are placed or delayed.

tests/runner/runner_round_robin_test.cpp checks the order itself against serial code.
"""

import os

import pytest
from program import ROOT, Program, digest, expect_usage_error, read_json, run, small, train
from workloads import NORMALISE

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)

ROTATION = "--schedule async --order round-robin"
RUN = f"{ROTATION} --workers 4 --rounds 12 --anneal-learning-rate true --evaluate-every 5 --evaluation-episodes 2"
PPO = f"--minibatch 32 {NORMALISE} --anneal-clip true"
GRADIENTS = "--agreement server --server-takes gradients"
UNEVEN = f"--env py:{ROOT}/tests/support/uneven_envs.py"


def repeatable_part(record):
    curve = [{**point, "seconds": 0} for point in record["curve"]]
    return record["parameters_digest"], curve, record["staleness"], record["diagnostics"], record["counts"]


def on_one_core():
    os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])


@pytest.mark.parametrize(
    ("options", "has_mpi"),
    [
        ("--algorithm vtrace --queue-depth 2 --warmup-rounds 2", True),
        ("--algorithm dqn --preset apex", True),
        ("--algorithm trpo", False),
        (f"{PPO} --agreement hogwild --averages per-worker", False),
        (f"{PPO} {GRADIENTS} --warmup-rounds 1", True),
        (f"--algorithm sac {NORMALISE} --agreement server --agree-every 7", True),
        ("--algorithm dqn --epsilon-steps 2000 --agreement gossip --graph random-pairs", False),
        ("--algorithm mappo --env simple_spread_v4 --agreement gossip --agree-every 2", False),
    ],
)
def test_placement_and_delays_change_nothing(tmp_path, options, has_mpi):
    expected = repeatable_part(train(tmp_path, options, RUN, "--collect threads"))
    delayed = "--collect processes --step-cost wait:2us --slow-worker 1:20"
    assert repeatable_part(train(tmp_path, options, RUN, delayed)) == expected
    assert repeatable_part(train(tmp_path, options, RUN, "--collect threads", prepare=on_one_core)) == expected
    if has_mpi:
        shards = "--server-shards 2" if "server" in options else ""
        assert repeatable_part(train(tmp_path, options, RUN, "--collect mpi", shards)) == expected


@pytest.mark.parametrize(
    ("options", "workers", "depth"),
    [
        (f"{PPO} --lag-correction decoupled --shards 2", "mpi --workers 2", 1),
        (f"{PPO} --recurrent lstm", "threads --workers 8", 2),
        (f"--algorithm a2c {NORMALISE}", "processes --workers 4", 1),
        (f"--algorithm mappo --env simple_spread_v4 {NORMALISE}", "threads --workers 2", 1),
    ],
)
def test_any_number_of_actors_is_the_serial_run_with_a_lag_of_the_queues_depth(tmp_path, options, workers, depth):
    options += " --rounds 5 --anneal-learning-rate true"
    record = train(tmp_path, options, ROTATION, f"--collect {workers} --queue-depth {depth}")
    assert record["parameters_digest"] == digest(tmp_path, options, f"--lag {depth}")
    assert max(row["lag"] for row in record["staleness"]) == depth


@pytest.mark.parametrize("mode", ["", "--agreement hogwild", "--agreement server --agree-every 5"])
def test_evaluations_and_checkpoints_change_nothing(tmp_path, mode):
    plain = PPO, ROTATION, mode, "--collect threads --workers 2 --rounds 12"
    watched = train(tmp_path, *plain, "--evaluate-every 2 --evaluation-episodes 1 --checkpoint c --checkpoint-every 3")
    unwatched = train(tmp_path, *plain)
    for part in ("parameters_digest", "diagnostics"):
        assert watched[part] == unwatched[part]


def test_a_target_stops_the_run_at_a_fixed_point(tmp_path):
    options = f"--algorithm a2c --env CartPole-v1 {ROTATION} --workers 4 --agreement hogwild --evaluate-every 2"
    early = train(tmp_path, options, "--collect threads --rounds 100 --stop-at-return 1")
    cut = train(tmp_path, options, f"--collect processes --rounds 100 --stop-after {len(early['curve'])}")
    assert len(early["curve"]) < 100
    assert early["parameters_digest"] == cut["parameters_digest"]


def test_a_resumed_run_keeps_its_order(tmp_path):
    train(
        tmp_path, ROTATION, "--collect threads --workers 2 --agreement server --rounds 6 --stop-after 3 --checkpoint c"
    )
    for name in ("first.json", "second.json"):
        assert run(["train", "--resume", "c", "--record", name], tmp_path).status == 0
    first, second = read_json(tmp_path / "first.json"), read_json(tmp_path / "second.json")
    assert first["configuration"]["order"] == "round-robin"
    assert first["parameters_digest"] == second["parameters_digest"]


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ("--order round-robin", "--schedule async"),
        (f"{ROTATION} --collect threads --workers 2 --max-lag 3", "--max-lag"),
        (f"{ROTATION} --collect mpi --workers 2 --agreement gossip", "threads or processes"),
    ],
)
def test_what_cannot_rotate_is_refused(tmp_path, options, named):
    expect_usage_error(run(["train", *options.split()], tmp_path), named)


def start_mishap(folder, how, mode):
    words = f"{UNEVEN}:Mishap --env-arg how={how} --env-arg at=70 {ROTATION} {NORMALISE} {mode}".split()
    size = "--workers 2 --envs 2 --steps-per-round 64 --minibatch 16 --rounds 6 --evaluate-every 3 --replay-check false"
    return Program(["train", *small(words), *words, *size.split(), "--record", "record.json"], folder)


WAITING_MODES = ["--collect threads", "--collect threads --agreement hogwild", f"--collect mpi {GRADIENTS}"]


@pytest.mark.parametrize("mode", WAITING_MODES)
def test_a_failing_environment_ends_the_wait_for_a_turn(tmp_path, mode):
    outcome = start_mishap(tmp_path, "raise", mode).finish()
    assert outcome.status == 1
    assert "the mishap" in outcome.errors


@pytest.mark.parametrize("mode", WAITING_MODES)
def test_ctrl_c_ends_the_wait_for_a_turn(tmp_path, mode):
    program = start_mishap(tmp_path, "hang", mode)
    program.await_condition((tmp_path / "happened").exists, "reach the step that hangs")
    program.interrupt()
    assert program.finish().status == 130


@pytest.mark.parametrize("agreement", ["none", "hogwild", "server --agree-every 3"])
def test_a_dead_workers_successor_takes_its_turns(tmp_path, agreement):
    outcome = start_mishap(tmp_path, "kill", f"--collect processes --agreement {agreement}").finish()
    assert outcome.status == 0, outcome.errors
    assert read_json(tmp_path / "record.json")["faults"]["replaced"] == 1
