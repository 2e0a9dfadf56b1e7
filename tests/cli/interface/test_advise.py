"""prl advise and prl profile on workloads that wait, where the right answer does not depend on the machine."""

import json
import shlex
from types import SimpleNamespace

import pytest
from program import PRL, ROOT, SMALL, digest, expect_usage_error, read_json, run
from scripted_advice import advise

from prl.advice.candidates import Batches, Candidate, candidates
from prl.advice.phrases import command_lines
from prl.advice.problem import Problem
from prl.advice.question import Question, named
from prl.records import held_from

SLEEPER = f"py:{ROOT}/tests/support/user_envs.py:sleeper"
SMALL_ROUNDS = "--algorithm a2c --env CartPole-v1 --hidden 16 --envs 8 --steps-per-round 32"


def profile(folder, options):
    outcome = run(["profile", *options.split()], folder)
    assert outcome.status == 0, outcome.errors
    return json.loads(outcome.output)


def test_the_profile_tells_blocking_steps_from_busy_ones_and_steps_from_resets(tmp_path):
    # Even the fewest steps that a profile takes hold an episode's end, and a reset outlasts any wait for a core.
    short_episodes = profile(
        tmp_path, "--env gym:CartPole-v1 --max-episode-steps 4 --step-cost wait:1ms --reset-cost wait:400ms"
    )
    assert short_episodes["reset_seconds"]["median"] > 0.2 > short_episodes["step_seconds"]["median"] > 0.8e-3
    waiting = profile(tmp_path, "--env CartPole-v1 --step-cost wait:1ms")
    blocking = max(waiting["cpu_share"], profile(tmp_path, f"--env {SLEEPER}")["cpu_share"])
    for busy in ("--step-cost busy:1ms", f"--env {SLEEPER} --env-arg busy=true"):
        assert profile(tmp_path, busy)["cpu_share"] > 1.5 * blocking


def test_advice_for_blocking_steps_is_many_workers_and_a_command_that_learns_the_same(tmp_path, monkeypatch):
    options = f"{SMALL_ROUNDS} --step-cost wait:2ms --steps 320 --target-return 1 --budget 20s --workers 2,8"
    monkeypatch.chdir(tmp_path)
    found = advise(monkeypatch, f"{options} --html a.html", launch_seconds=0.25)
    advised = found["advised"]
    assert (found["bottleneck"], advised["workers"]) == ("blocking steps", 8)
    assert found["advised_to_target"]["held"] == found["advised_to_target"]["seeds"] > 0
    assert all(row["to_target"]["seeds"] for row in found["changing_learning"]) and found["changing_learning"]
    assert found["search"]["return"] == 1 and found["search"]["varied"] == [] and found["search"]["best"]["held"] > 0
    share = found["workload"]["collect_seconds"] / sum(
        found["workload"][f"{phase}_seconds"] for phase in ("collect", "learn")
    )
    assert found["amdahl"]["limits"][0]["limit"] == pytest.approx(1 / (share / 4 + 1 - share))
    assert run([*shlex.split(advised["command"])[1:], "--record", "r.json"], tmp_path).status == 0
    serial = digest(tmp_path, SMALL_ROUNDS, f"--steps 320 --shards {advised['shards']}")
    assert read_json(tmp_path / "r.json")["parameters_digest"] == serial
    assert found["reproducibility"] == {"deterministic": True, "equals_serial": True}
    assert "image/svg" in (tmp_path / "a.html").read_text()


@pytest.mark.parametrize("shards", ["", "--shards 2"])
def test_a_printed_command_gives_the_serial_weights_or_says_that_it_does_not(tmp_path, shards):
    own = f"--env CartPole-v1 --hidden 16 --envs 4 --steps-per-round 128 --rounds 3 {shards}"
    question = Question(Problem(PRL, tuple(own.split())), 1.0)
    work = SimpleNamespace(environments=4, has_module=False, profile={"networks": 2})
    modes = [one for one in candidates(work, 2, [2], bool(shards)) if one.place != "mpi"]
    modes.append(Candidate(batches=Batches(8, 128, 0, "--envs 8")))
    serial = digest(tmp_path, own)
    outcomes = set()
    for mode in modes:
        command, *remark = command_lines(named(question, mode))
        is_same = digest(tmp_path, command.removeprefix("prl train")) == serial
        assert is_same == (not remark), command
        outcomes.add(is_same)
    assert outcomes == {True, False}


@pytest.mark.parametrize("algorithm", ["ppo", "dqn"])
def test_slow_steps_get_a_prediction_from_a_short_round_and_the_budget_to_confirm_it(monkeypatch, algorithm):
    options = f"--algorithm {algorithm} --env CartPole-v1 --envs 16 --steps-per-round 2048 --step-cost wait:50ms"
    found = advise(monkeypatch, f"{options} --budget 3s", launch_seconds=1)
    assert (found["bottleneck"], found["advised"], found["measured"]) == ("blocking steps", None, [])
    assert 0 < found["workload"]["shortened_to"] < 2048 and found["workload"]["collect_seconds"] > 2048 * 0.045
    assert found["this_machine"]["best"]["workers"] == 16
    assert found["confirming_seconds"] > 3 * 2 * 2048 * 0.045  # three serial launches of two rounds


def test_a_budget_that_is_too_small_is_said_to_be(tmp_path):
    outcome = run(["advise", *SMALL[:-2], "--step-cost", "wait:500ms", "--budget", "1s"], tmp_path)
    assert outcome.status == 1 and "--budget" in outcome.own_errors[-1]


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ("--budget soon", "--budget"),
        ("--cores 64", "--cores"),
        ("--collect mpi", "--collect"),
        ("--save_policy=p", "--save-policy"),
        ("--config c.toml", "--checkpoint"),
        ("--env Nowhere-v0", "Nowhere"),
        ("--algorithm q-learning", "table"),
        ("--html no/such.html", "no/such.html"),
    ],
)
def test_bad_input_is_named(tmp_path, options, named):
    (tmp_path / "c.toml").write_text('checkpoint = "precious"')
    expect_usage_error(run(["advise", *options.split()], tmp_path), named)


@pytest.mark.parametrize("mode", ["", "--collect processes --workers 2 --schedule pipelined"])
def test_a_run_stops_at_the_fifth_evaluation_in_a_row_that_reaches_the_return(tmp_path, mode):
    options = f"--env CartPole-v1 --preset cleanrl --evaluate-every 1 --stop-at-return 150 --record r.json {mode}"
    assert run(["train", *options.split()], tmp_path).status == 0
    record = read_json(tmp_path / "r.json")
    assert held_from(record, 150, 5, "round") == record["counts"]["rounds"] - 4 and not record["interrupted"]


@pytest.mark.parametrize(("algorithm", "can"), [("ppo", True), ("reinforce", False)])
def test_the_profile_says_whether_resets_can_be_staggered(tmp_path, algorithm, can):
    assert profile(tmp_path, f"--algorithm {algorithm} --env CartPole-v1")["can_stagger_resets"] == can
