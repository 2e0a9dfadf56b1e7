"""Ray's side of the common clock, with a delay in one receiver. mpi_collector_test.cpp has prl's side."""

import time
from types import SimpleNamespace

import pytest

from experiments.subjects.record import Rounds

DELAY = 5.0


def test_the_weights_are_timed_until_the_last_actor_holds_them(monkeypatch):
    pytest.importorskip("torch")
    from experiments.subjects.d4 import sampling
    from experiments.subjects.d4.ppo import ActorCritic, OpenSettings

    clock = SimpleNamespace(now=0.0, monotonic=lambda: clock.now, sleep=time.sleep)
    monkeypatch.setattr(sampling, "time", clock)

    def remote(method, delay):
        def call(*arguments):
            clock.now += delay
            return method(*arguments)

        return SimpleNamespace(remote=call)

    def get(answers):
        clock.now += 1.0  # the answers' way back
        return answers

    sampler = object.__new__(sampling.RaySampler)
    sampler._get, sampler._share, sampler._sends_lists, sampler._actors = get, dict, False, []
    for delay in (0.0, DELAY):
        actor = sampling.RolloutActor()
        actor.begin(OpenSettings(), seed=1)
        sampler._actors.append(
            SimpleNamespace(set_weights=remote(actor.set_weights, delay), sample=remote(actor.sample, 100.0))
        )
    _, transfers = sampler.sample(ActorCritic(OpenSettings()), 4, 0.0)
    assert sampler.deliveries == {"weights": DELAY, "trajectories": 1.0}
    assert transfers == {"weights": DELAY + 1.0, "trajectories": 1.0}


def test_a_record_has_the_mean_delivery_beside_the_summed_transfer():
    rounds = Rounds()
    for seconds in (1.0, 2.0, 6.0):
        rounds.add(10, 7.0, 1.0, {"weights": seconds})
        rounds.add_deliveries({"weights": seconds})
    assert rounds.document()["communication"]["weights"] == {"transfer_seconds": 9.0, "mean_delivery_seconds": 3.0}
