"""--workers auto ends with the serial run's parameters, however its threads change."""

import os
import re
import signal
import subprocess
import time

import pytest
from imitated_machine import imitated
from program import PRL, digest, expect_usage_error, read_json, run, train
from record_schema import faults_of

FORCED = {"PRL_FORCE_THREAD_CHANGES": "1", "PRL_ASSUME_CORES": "4"}


@pytest.mark.preloaded("gymnasium")
@pytest.mark.parametrize(
    "options",
    [
        "--trunk separate --stagger-resets true --normalise-observations true --normalise-rewards true",
        "--trunk separate --shards 2 --lag 1 --warmup-rounds 2",
        "--recurrent lstm --shards 2 --env CartPole-v1",
        "--sde true",
        "--algorithm a2c --shards 4",
        "--algorithm vtrace --shards 2",
        "--algorithm dqn --shards 2",
        "--algorithm sac",
        "--algorithm trpo --shards 2",
        "--algorithm reinforce --env CartPole-v1 --shards 2",
        "--algorithm ippo --env simple_spread_v4",
        "--algorithm mappo --env simple_spread_v4",
        "--env Hopper-v5",
        "--env gym:CartPole-v1 --trunk separate",
    ],
)
def test_forced_changes_keep_the_serial_digest(tmp_path, options):
    record = train(tmp_path, options, "--rounds 8 --workers auto", environment=FORCED)
    assert record["parameters_digest"] == digest(tmp_path, options, "--rounds 8")
    changes = record["thread_changes"]
    assert {change["collecting"] for change in changes} == {1, 2, 3, 4}
    assert {change["learning"] for change in changes} >= {1, record["configuration"]["learner_threads"]}
    assert sum(change["rounds"] for change in changes) == 8
    assert faults_of(record, "train") == []


@pytest.mark.parametrize(
    ("before", "after", "adapting_rounds"),
    [
        ("--workers auto", "", 8),
        ("--workers auto", "--workers 1", 3),
        ("", "--workers auto", 5),
        ("--workers 2 --collect processes --agreement all-reduce", "--workers auto", 5),
    ],
)
def test_a_run_is_resumed_on_another_machine(tmp_path, before, after, adapting_rounds):
    options = "--trunk separate --shards 2 --rounds 8"
    train(tmp_path, options, before, "--stop-after 3 --checkpoint saved", environment=FORCED)
    words = f"train --resume saved --record resumed.json {after}".split()
    outcome = run(words, tmp_path, environment=FORCED | {"PRL_ASSUME_CORES": "3"})
    assert outcome.status == 0, outcome.errors
    record = read_json(tmp_path / "resumed.json")
    assert record["parameters_digest"] == digest(tmp_path, options)
    assert sum(change["rounds"] for change in record["thread_changes"]) == adapting_rounds


def test_a_config_file_may_ask_for_it_and_a_number_never_adapts(tmp_path):
    (tmp_path / "run.toml").write_text('workers = "Auto"\nrounds = 3\n')
    assert "thread_changes" in train(tmp_path, "--config run.toml", environment=FORCED)
    assert "thread_changes" not in train(tmp_path, "--config run.toml --workers 2", environment=FORCED)


@pytest.mark.parametrize(("quota", "threads"), [("max", 4), ("250000", 2), ("50000", 1)])
def test_the_mask_and_the_quota_limit_the_threads(tmp_path, quota, threads):
    (tmp_path / "quota").write_text(f"{quota} 100000")
    machine = imitated(4) | {"FAKE_CPU_MAX": str(tmp_path / "quota")}
    first = train(tmp_path, "--workers auto --rounds 1 --shards 8", environment=machine)["thread_changes"][0]
    assert first["collecting"] == first["learning"] == threads


BLOCKING = "--env CartPole-v1 --envs 8 --steps-per-round 64 --epochs 1"
TWO_CORES = {"PRL_ASSUME_CORES": "2"}


@pytest.mark.parametrize(("cost", "most"), [("wait:6ms", 8), ("busy:3ms", 2)])
def test_only_steps_that_block_get_more_rollout_threads_than_cores(tmp_path, cost, most):
    # The first round is long enough to be timed, and has as many sleeps as a verdict needs.
    options = f"{BLOCKING} --rounds 2"
    record = train(tmp_path, options, f"--workers auto --step-cost {cost}", environment=TWO_CORES)
    assert max(change["collecting"] for change in record["thread_changes"]) == most
    assert record["configuration"]["workers"] == most
    assert max(change["learning"] for change in record["thread_changes"]) <= 2
    assert record["parameters_digest"] == digest(tmp_path, options)
    assert faults_of(record, "train") == []


def test_a_run_that_is_stopped_again_and_again_keeps_to_the_cores(tmp_path):
    words = f"train {BLOCKING} --rounds 8 --step-cost busy:1ms --workers auto --final-episodes 0 --record run.json"
    with subprocess.Popen(
        [PRL, *words.split()], cwd=tmp_path, env=os.environ | TWO_CORES, stdout=subprocess.PIPE, text=True
    ) as process:
        while process.poll() is None:
            for number in (signal.SIGSTOP, signal.SIGCONT):
                process.send_signal(number)
                time.sleep(0.01)
        assert "give --workers" not in process.stdout.read()
    assert read_json(tmp_path / "run.json")["configuration"]["workers"] == 2


def summary(folder, options, cores=2):
    words = f"train {options} --epochs 1 --final-episodes 0 --record run.json".split()
    outcome = run(words, folder, environment={"PRL_ASSUME_CORES": str(cores)})
    assert outcome.status == 0, outcome.errors
    return outcome.output


@pytest.mark.preloaded("gymnasium")
def test_fixed_interpreters_that_block_get_the_options_for_more_workers(tmp_path):
    options = "--env gym:CartPole-v1 --envs 4 --steps-per-round 8 --rounds 1 --step-cost wait:100ms"
    advised = re.search(r"give (--workers 4.*) in place", summary(tmp_path, f"{options} --workers auto"))
    record = read_json(tmp_path / "run.json")
    assert record["thread_changes"][0]["collecting"] == 2
    summary(tmp_path, f"{options} {advised[1]}")
    assert read_json(tmp_path / "run.json")["parameters_digest"] == record["parameters_digest"]


@pytest.mark.parametrize(("envs", "cores", "advised"), [(1, 2, ["2"]), (1, 6, ["4"]), (2, 2, [])])
def test_the_summary_names_more_environments_where_they_limit_the_threads(tmp_path, envs, cores, advised):
    options = f"--env CartPole-v1 --envs {envs} --steps-per-round 8 --rounds 1 --step-cost wait:50ms --workers auto"
    assert re.findall(r"--envs (\d+)", summary(tmp_path, options, cores)) == advised


@pytest.mark.parametrize(
    "options",
    [
        "--algorithm sac --steps 3 --step-cost wait:50ms",
        "--algorithm reinforce --env CartPole-v1 --episodes 3 --rounds 1 --step-cost wait:3ms",
    ],
)
def test_the_advised_environments_can_share_a_round(tmp_path, options):
    command = f"train {options} --hidden 8 --final-episodes 0 --workers auto".split()
    outcome = run([*command, "--envs", "1"], tmp_path, environment=TWO_CORES)
    advised = re.search(r"and (--envs 2.*) would", outcome.output)
    assert run([*command, *advised[1].split()], tmp_path).status == 0


@pytest.mark.parametrize(
    ("options", "cause"),
    [
        ("--collect mpi", "--collect"),
        ("--algorithm impala", "async"),
        ("--agreement all-reduce", "--agreement"),
        ("--learner-threads 2", "--learner-threads"),
        ("--trace t.json", "--trace"),
        ("--grain 1", "--grain"),
        ("--algorithm q-learning --experience model", "--experience model"),
    ],
)
def test_what_cannot_adapt_is_refused(tmp_path, options, cause):
    expect_usage_error(run(f"train --workers auto {options}".split(), tmp_path), cause)
