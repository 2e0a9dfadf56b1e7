"""Every thread accounts for its time. Planted costs give lower limits, which a busy machine can only exceed."""

import json
import subprocess

import pytest
from accounting_check import check_accounting, seconds_of
from program import ENVIRONMENTS, PRL, ROUND_STEPS, SMALL, run, train
from record_schema import faults_of

from prl.modes import option_value

MODE_PARTS = ("collect", "inference", "agreement", "schedule")
CELLS = json.loads(subprocess.check_output([PRL, "list", "--json"]))["cells"]
# The first algorithm of each mode. test_matrix.py checks the accounts of the other algorithms.
MODES = {"-".join(cell[part] for part in MODE_PARTS): cell for cell in reversed(CELLS) if cell["available"]}

SLOW_RESETS = """
import time
import gymnasium

class SlowResets(gymnasium.Wrapper):
    def __init__(self):
        super().__init__(gymnasium.make("Pendulum-v1", max_episode_steps=8))

    def step(self, action):
        time.sleep(1e-4)
        return super().step(action)

    def reset(self, **arguments):
        time.sleep(2e-3)
        return super().reset(**arguments)
"""


@pytest.mark.parametrize("mode", MODES)
def test_every_mode_accounts_for_its_window(tmp_path, mode):
    cell = MODES[mode]
    options = [f"--{part} {option_value(cell[part])}" for part in ("algorithm", *MODE_PARTS)]
    workers = 1 if cell["collect"] in ("serial", "gpu") else 2
    if cell["collect"] == "gpu":
        options.append("--gpu-kernels host --hidden 64,64")
    window = f"--workers {workers} --warmup-rounds 2 --rounds 4 --evaluate-every 2 --evaluation-episodes 1"
    record = train(tmp_path, *options, window)
    assert faults_of(record, "train") == []
    check_accounting(record)
    beside = cell["schedule"] != "lock-step" and cell["agreement"] == "none"
    assert record["accounting"]["ideal_speedup"] == (workers + 1 if beside else workers)


@pytest.mark.parametrize("mode", ["threads", "processes --inference learner", "mpi", "mpi --agreement all-reduce"])
def test_planted_costs_are_in_their_parts_and_the_warm_up_is_not(tmp_path, mode):
    costs = "--env CartPole-v1 --step-cost wait:50us --reset-cost wait:500us"
    record = train(tmp_path, f"--collect {mode} --workers 2 --warmup-rounds 3 --rounds 4 {costs}")
    accounting = record["accounting"]
    assert accounting["resets"] == record["counts"]["episodes"]
    assert accounting["step_seconds"]["count"] == 2 * 4 * ROUND_STEPS // ENVIRONMENTS
    # A sleep that ends late shortens the next one by up to 0.1 ms.
    assert seconds_of(record, "resets") >= accounting["resets"] * 400e-6
    assert accounting["step_seconds"]["median"] >= 0.45 * ENVIRONMENTS / 2 * 50e-6
    planted = 4 * ROUND_STEPS * 50e-6 + accounting["resets"] * 500e-6
    assert seconds_of(record, "resets") + seconds_of(record, "environments") >= 0.9 * planted


@pytest.mark.parametrize("mode", ["serial", "processes --workers 2 --inference learner"])
def test_a_python_environment_tells_its_resets_from_its_steps(tmp_path, mode):
    (tmp_path / "slow.py").write_text(SLOW_RESETS)
    record = train(tmp_path, f"--env py:slow.py:SlowResets --rounds 2 --final-episodes 0 --collect {mode}")
    check_accounting(record)
    accounting = record["accounting"]
    assert accounting["merged"] == []
    assert accounting["resets"] == 2 * ROUND_STEPS // 8
    assert seconds_of(record, "resets") >= 0.95 * accounting["resets"] * 2e-3
    assert seconds_of(record, "environments") >= 0.95 * 2 * ROUND_STEPS * 1e-4
    assert accounting["step_seconds"]["median"] >= 0.95 * ENVIRONMENTS / 2 * 1e-4


@pytest.mark.parametrize("mode", ["serial", "processes --workers 2 --agreement all-reduce"])
def test_updates_that_are_too_short_to_time_apart_have_both_parts(tmp_path, mode):
    record = train(tmp_path, f"--hidden 8 --minibatch 4 --warmup-rounds 1 --rounds 4 --collect {mode}")
    check_accounting(record)
    # Neither part of an update can take less than 50 ns, so the few timed updates alone would fall short.
    least = 50e-9 * record["counts"]["updates"]
    assert min(seconds_of(record, "gradients"), seconds_of(record, "optimiser")) > least


def test_threads_that_sum_each_others_gradients_where_two_networks_meet_transfer_them(tmp_path):
    options = "--algorithm sac --hidden 8 --learning-starts 0 --rounds 2 --collect threads --workers 2"
    assert seconds_of(train(tmp_path, options, "--agreement all-reduce"), "transfer") > 0


def test_threads_exchange_what_a_ring_all_reduce_would(tmp_path):
    record = train(tmp_path, "--preset d4 --collect threads --workers 2 --agreement all-reduce --rounds 2")
    counts = record["counts"]
    ring_bytes = 2 * 4 * counts["parameters"] * counts["updates"]
    assert record["accounting"]["thread_gradient_bytes"] == pytest.approx(ring_bytes, rel=0.02)
    assert record["communication"]["gradients"]["bytes"] == 0
    assert train(tmp_path, "--shards 2 --rounds 2")["accounting"]["thread_gradient_bytes"] == 0


@pytest.mark.parametrize("mode", ["serial", "mpi --workers 2 --agreement all-reduce"])
def test_a_resumed_run_accounts_for_its_own_rounds(tmp_path, mode):
    train(tmp_path, f"--collect {mode} --rounds 5 --checkpoint kept --stop-after 2")
    record = train(tmp_path, f"--collect {mode} --rounds 5 --resume kept")
    accounting = record["accounting"]
    assert (record["counts"]["rounds"], accounting["rounds"]) == (5, 3)
    assert accounting["environment_steps"] == 3 * ROUND_STEPS
    own_seconds = sum(times["total"] for times in record["seconds"]["rounds"][2:])
    assert accounting["window_seconds"] == pytest.approx(own_seconds, abs=1e-8)


def test_the_summary_has_the_shares_in_one_line(tmp_path):
    outcome = run(["train", *SMALL, "--rounds", "2", "--progress", "plain"], tmp_path)
    names = ("work", "serial", "uneven", "transfer", "synchronisation")
    assert any(all(name in line for name in names) for line in outcome.output.splitlines())


@pytest.mark.parametrize("mode", ["threads", "threads --agreement all-reduce", "processes --agreement all-reduce"])
def test_every_worker_is_one_thread_with_the_cpu_time_of_its_steps(tmp_path, mode):
    """A busy step lasts for a CPU time, and nothing outside the window counts, whatever the machine's load."""
    window = "--warmup-rounds 1 --rounds 4 --evaluate-every 1 --evaluation-episodes 200"
    accounting = train(tmp_path, f"--collect {mode} --workers 4 --step-cost busy:200us {window}")["accounting"]
    assert len(accounting["cpu_seconds"]) == len(accounting["threads"]) == 4
    assert min(accounting["cpu_seconds"]) >= 0.9 * ROUND_STEPS * 200e-6
    assert max(accounting["cpu_seconds"]) <= 1.1 * accounting["window_seconds"]


@pytest.mark.parametrize("place", ["threads", "processes"])
def test_the_summary_calls_workers_what_they_are(tmp_path, place):
    words = f"--rounds 2 --collect {place} --workers 4 --progress plain".split()
    assert f"of 4 {place}:" in run(["train", *SMALL, *words], tmp_path).output
