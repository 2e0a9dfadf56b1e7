"""The search of prl advise on made-up learning curves, whose best setting is known."""

import math
import random
from types import SimpleNamespace

import pytest

from prl.advice.batches import Space
from prl.advice.confirmation import confirm
from prl.advice.learning import Curve, expected_seconds
from prl.advice.search import Search
from prl.advice.workload import Workload
from prl.measuring.clock import Budget
from prl.measuring.decisions import Side


def space(*fixed):
    step = {"mean": 1e-3, "median": 1e-3, "deviation": 0.0}
    configuration = {"steps_per_round": 512, "hyperparameters": {"minibatch": 128}}
    profile = {"step_seconds": step, "inference_seconds": {"median": 0.0}, "configuration": configuration}
    profile |= dict.fromkeys(("weight_bytes", "gradient_bytes", "rollout_bytes"), 1e4)
    profile |= {"cpu_share": 0.0, "networks": 2, "simulator": ""}
    return Space(Workload("", 4, 512, 0.512, 0.01, 16, 2, profile), set(fixed))


def curve(returns, seconds_each, wall=1.0, cut=False):
    points = [{"evaluation_return": value, "seconds": seconds_each * (i + 1)} for i, value in enumerate(returns)]
    return Curve(wall, {"curve": points, "seconds": {"start_up": 0.0}}, cut)


class Clock(Budget):
    spent = 0.0

    def used(self):
        return self.spent


class World:
    """Returns rise to 100. That is soonest with 16 environments, and the quick minibatch 512 never learns."""

    def __init__(self, target, own):
        self.target, self.own, self.clock = target, own, Clock(400)

    def curve(self, one, seed, seconds):
        batches = one.batches or self.own
        noise = random.Random(f"{one}{seed}").uniform(0.8, 1.25)
        each = 0.05 * noise * (1 + abs(math.log2(batches.environments / 16))) * (0.1 if batches.minibatch > 256 else 1)
        count = min(20, int(seconds / each))
        self.clock.spent += count * each
        returns = [0 if batches.minibatch > 256 else min(100, 10 * i) for i in range(count)]
        return curve(returns, each, count * each, count < 20)


def search(target, *fixed):
    settings = space(*fixed)
    world = World(target, settings.own)
    found = Search(world, settings, settings.fastest(settings.own), world.clock, 1.0)
    found.explore([])
    return found, found.halve()


def test_it_finds_the_soonest_setting_and_gives_it_more_seeds_than_the_losers():
    found, survivors = search(100)
    assert survivors[0].batches.environments == 16 and survivors[0].batches.minibatch <= 256
    assert found.compared_return(survivors) == 100 and found.budget.left() >= 0
    assert len(found.curves[survivors[0]]) > 2 * min(map(len, found.curves.values()))


def test_a_target_out_of_reach_is_replaced_by_a_return_that_was_held():
    found, survivors = search(1000)
    assert 0 < found.compared_return(survivors) <= 100 and survivors[0].batches.environments == 16


@pytest.mark.parametrize("fixed", ["--envs", "--n-envs", "--steps-per-round", "--n-steps", "--batch-size"])
def test_what_the_user_set_stays(fixed):
    option = {"--n-envs": "--envs", "--n-steps": "--steps-per-round", "--batch-size": "--minibatch"}.get(fixed, fixed)
    assert any(option in one.mode.options for one in search(100)[0].curves)
    assert not any(option in one.mode.options for one in search(100, fixed)[0].curves)


def test_a_seed_that_misses_the_target_costs_its_whole_run():
    holds, touches = curve([0, 0, 9, 9, 9, 9, 9], 1.0), curve([9, 9, 9, 9, 0, 9, 9, 0], 1.0)
    assert expected_seconds([holds, holds, touches], 9) == (3 + 3 + 8) / 2
    assert expected_seconds([touches], 9) == math.inf


def confirmed(winner_seconds, own_seconds, budget=400):
    """The seconds to the target are functions of the seed."""
    clock, settings, seeds = Clock(budget), space(), []
    own = settings.fastest(settings.own)
    winner = next(settings.neighbours(own))

    def train(one, seed, seconds):
        seeds.append(seed)
        needed = (winner_seconds if one == winner else own_seconds)(seed)
        clock.spent += min(needed, seconds)
        returns = [0, 9, 9, 9, 9, 9] if needed <= seconds else [0, 0]
        return curve(returns, min(needed, seconds) / 2, min(needed, seconds), needed > seconds)

    found = confirm(SimpleNamespace(target=9, curve=train), winner, own, 3.0, clock)
    assert min(seeds) > 14 and clock.left() >= 0
    return found


def test_a_winner_that_was_lucky_in_the_search_is_not_confirmed():
    assert confirmed(lambda seed: 11, lambda seed: 6).side is Side.BELOW
    assert confirmed(lambda seed: 6.1, lambda seed: 6).side is Side.WITHIN
    # It is sooner in most seeds, and never gets there in every third.
    assert confirmed(lambda seed: 3 if seed % 3 else 99, lambda seed: 6).side is not Side.ABOVE


def test_fresh_seeds_confirm_a_real_gain_or_name_the_time_that_could():
    def noisy(mean):
        return lambda seed: mean * random.Random(f"{mean}{seed}").uniform(0.7, 1.4)

    assert confirmed(noisy(3), noisy(6)).side is Side.ABOVE
    short = confirmed(noisy(3), noisy(6), budget=20)
    assert short.side is Side.UNDECIDED
    assert confirmed(noisy(3), noisy(6), budget=short.seconds_to_tell(9.0)).side is Side.ABOVE
