"""When advice offers --instances-per-process. The launches are made up, so the truth is known."""

import itertools
from dataclasses import replace
from pathlib import Path

import pytest
from scripted_clock import ScriptedClock
from test_advice_more_environments import workload

from prl.advice import answer, findings
from prl.advice.problem import Problem
from prl.advice.question import Question
from prl.errors import Error
from prl.options import typed

OPTION = "--instances-per-process"
BUDGET = 120


def cheap(environment="py:envs.py:Cue", environments=8, step_seconds=10e-6):
    work = workload(environments, 2048, cpu_share=1.0)
    work.profile["configuration"]["environment"] = environment
    work.profile["step_seconds"].update(mean=step_seconds, median=step_seconds)
    return replace(work, collect_seconds=2048 * step_seconds)


@pytest.fixture
def advise(monkeypatch):
    def advise(work, gain=1.4, digest=lambda shares: "same", words=()):
        """The findings, and the number of launches with shared processes."""
        clock = ScriptedClock(monkeypatch)
        trials = []

        def launch(problem, options, seconds, command="train"):
            clock.spend(1, seconds)
            given = typed(options.split())
            speed = 150.0 if given.get("--workers") == "2" else 100.0
            if OPTION in given:
                trials.append(options)
                speed *= gain
            return {
                "steps_per_second": speed,
                "configuration": {"shards": 1},
                "parameters_digest": digest(OPTION in given),
            }

        monkeypatch.setattr(Problem, "launch", launch)
        monkeypatch.setattr(findings.workloads, "measure_or_shorten", lambda *_: work)
        found = findings.advise(Question(Problem(Path("prl"), words), BUDGET))
        assert found["seconds"] <= BUDGET
        return found, len(trials)

    return advise


@pytest.mark.parametrize("environment", ["py:envs.py:Cue", "gym:my_package:Cue-v0"])
def test_faster_sharing_with_the_same_digest_is_offered_beside_the_advised_mode(advise, environment):
    found, _ = advise(cheap(environment))
    offer = found["shared_processes"]
    assert typed(offer["command"].split()) == typed(found["advised"]["command"].split()) | {OPTION: "4"}
    assert offer["speed_over_advised"]["value"] == pytest.approx(1.4)
    assert offer["command"] in answer.text(found)
    assert all(row["speed_over_advised"] for row in found["changing_learning"])


@pytest.mark.parametrize("gain", [0.8, 1.0, 1.03])
def test_sharing_that_is_not_clearly_faster_is_not_offered(advise, gain):
    found, trials = advise(cheap(), gain)
    assert trials >= 3
    assert OPTION not in answer.text(found)


def test_another_digest_ends_the_trial_at_once(advise):
    found, trials = advise(cheap(), digest=lambda shares: shares)
    assert (found["shared_processes"], trials) == (None, 1)


def test_a_refusal_of_the_option_is_no_failed_mode(advise):
    def refuse(shares):
        if shares:
            raise Error("a vector environment has one process")

    found, trials = advise(cheap(), digest=refuse)
    assert (found["shared_processes"], trials, found["not_run"]) == (None, 1, {})


@pytest.mark.parametrize(
    "work",
    [cheap("gym:CartPole-v1"), cheap(environments=1), cheap(environments=2), cheap(step_seconds=2e-3)],
    ids=["Gymnasium's own", "one instance", "a worker for each", "costly steps"],
)
def test_there_is_no_trial_that_cannot_gain(advise, work):
    assert advise(work)[1] == 0


def test_there_is_no_trial_if_the_user_has_chosen_or_digests_never_repeat(advise):
    assert advise(cheap(), words=(OPTION, "2"))[1] == 0
    launches = itertools.count()
    assert advise(cheap(), digest=lambda shares: next(launches))[1] == 0
