"""Whole advice on a made-up program whose steps block, with a scripted clock."""

import json
from pathlib import Path

import pytest
from scripted_clock import ScriptedClock

from prl import scaling_rule
from prl.advice import answer, findings
from prl.advice.batches import Space
from prl.advice.problem import Problem
from prl.advice.question import Question
from prl.advice.workload import Workload
from prl.errors import Error
from prl.options import typed

STEP_SECONDS = 1e-3


def workload(environments=1, round_steps=2048, steps=40_000, **profile):
    step = dict.fromkeys(("mean", "median", "p99"), STEP_SECONDS) | {"deviation": 0.0}
    sizes = {"environments": environments, "steps_per_round": round_steps, "steps": steps}
    usual = {
        "configuration": {"algorithm": "ppo", "hyperparameters": {"minibatch": 64}, **sizes},
        "step_seconds": step,
        "reset_seconds": None,
        "inference_seconds": {"mean": 0.0, "median": 0.0},
        "cpu_share": 0.05,
        "networks": 1,
        "simulator": "Python",
        "can_stagger_resets": True,
        **dict.fromkeys(("weight_bytes", "gradient_bytes", "rollout_bytes"), 1e4),
    }
    return Workload("", environments, round_steps, round_steps * STEP_SECONDS, 0.01, 16, 2, usual | profile)


@pytest.fixture
def advise(monkeypatch):
    def advise(seconds, rounds_needed=lambda options: 3, work=None, target=1.0):
        clock = ScriptedClock(monkeypatch)
        work = work or workload()

        def launch(problem, words, limit, command="train"):
            options = typed(words.split())
            speed = min(8, int(options.get("--workers", 1))) / STEP_SECONDS
            if "--stop-at-return" not in options:
                clock.spend(1, limit)
                return {"steps_per_second": speed, "configuration": {"shards": 1}, "parameters_digest": ""}
            needed = rounds_needed(options)
            curve = [
                {"steps": 2048 * done, "seconds": 2048 * done / speed, "evaluation_return": float(done >= needed)}
                for done in range(1, needed + 5)
            ]
            clock.spend(curve[-1]["seconds"] + 8, limit)  # evaluations block too
            return {"curve": curve, "seconds": {"start_up": 0.5}}

        monkeypatch.setattr(Problem, "launch", launch)
        monkeypatch.setattr(findings.workloads, "measure_or_shorten", lambda *_: work)
        found = findings.advise(Question(Problem(Path("prl"), ()), seconds, target))
        return json.loads(json.dumps(found, allow_nan=False))

    return advise


def advised_environments(found):
    """Of the last command that the answer gives."""
    commands = [line for line in answer.text(found).splitlines() if line.strip().startswith("prl train")]
    assert commands[-1].strip() == (found["search"]["best"] or found["search"]["start"])["command"]
    return int(typed(commands[-1].split()).get("--envs", 1))


@pytest.mark.parametrize(("seconds", "confirmed"), [(20, False), (60, False), (120, False), (1200, True)])
def test_blocking_steps_get_more_environments_at_any_budget_and_only_seeds_confirm_them(advise, seconds, confirmed):
    found = advise(seconds)
    assert advised_environments(found) == 8
    assert ("not confirmed" not in answer.text(found)) == confirmed


def test_a_budget_without_room_for_a_search_still_names_the_starting_point(advise):
    found = advise(1)
    assert found["search"] is None and found["start"]["workers"] == 8
    assert found["start"]["command"] in answer.text(found)


@pytest.mark.parametrize("first_seed", [1, 101])
def test_more_environments_that_learn_worse_are_not_advised(advise, first_seed):
    found = advise(1200, lambda options: 80 if "--envs" in options and int(options["--seed"]) >= first_seed else 3)
    assert advised_environments(found) == 1


@pytest.mark.parametrize("seed", ["1", "2", "108"])
def test_a_setting_that_crashes_once_is_not_advised(advise, seed):
    def rounds_needed(options):
        if "--envs" in options and options["--seed"] == seed:
            raise Error("crashed")
        return 3

    found = advise(1200, rounds_needed)
    assert not found["search"]["best"]["failure"]
    assert advised_environments(found) == 1 or found["search"]["best"]["seeds"] < int(seed) < 100


def test_a_lucky_winner_falls_back_on_the_starting_point(advise):
    found = advise(1200, lambda options: 1 if "--minibatch" in options and int(options["--seed"]) < 100 else 3)
    assert "--minibatch" in found["search"]["confirmation"]["winner"]["options"]
    assert advised_environments(found) == 8 and "--minibatch" not in found["search"]["best"]["options"]


def test_offers_follow_the_rule_and_name_their_cost_in_steps(advise, monkeypatch):
    monkeypatch.setattr(scaling_rule, "CRITICAL_BATCHES", {"ppo": {"Easy": 512, "Hard": 2560}})
    found = advise(120, work=workload(4, 512, 10**6), target=None)
    offer = found["more_environments"][0]
    assert offer["options"].startswith("--envs 16 --steps-per-round 2048 --stagger-resets true --collect")
    assert (offer["predicted_steps"]["low"], offer["predicted_steps"]["high"]) == (1.5, 2.5)
    assert all(word in answer.text(found) for word in ("2.5", "Easy", "Hard"))
    assert scaling_rule.predicted_steps("sac", 1, 2) is None
    assert "shortened_rollout" not in offer["predicted_steps"]
    short_run = advise(120, work=workload(4, 512, 10**4), target=None)
    assert short_run["more_environments"][0]["predicted_steps"]["shortened_rollout"] == 32


@pytest.mark.parametrize(
    ("work", "given", "expected"),
    [
        (workload(4, 128, 10**6, can_stagger_resets=False), [], "--envs 16 --steps-per-round 512"),
        (workload(4, 512, 10**6), ["--steps-per-round", "--stagger-resets"], "--envs 16"),
        (workload(4, 512, 10**4), ["--stagger-resets"], "--envs 16"),  # too few rounds would be left
        (workload(1, 2048, 10**6), ["--stagger-resets"], "--envs 4"),  # the rollouts stay long
    ],
)
def test_where_the_rule_ends(work, given, expected):
    assert Space(work, set(given)).by_rule(4).options == expected


@pytest.mark.parametrize(("environments", "grows"), [(1, True), (2, False)])
def test_steps_that_compute_start_with_an_environment_for_each_core(environments, grows):
    work = workload(environments, cpu_share=1.0)
    if environments == 1:
        work.profile["step_seconds"]["mean"] *= 3  # as with cheap steps in Python
    space = Space(work, set())
    guess = space.first_guess(space.fastest(space.own))
    assert guess.workers == 2 and bool(guess.batches) == grows
