"""Copying the global generators as bytes gives each instance the numbers that it would draw alone."""

import random

import numpy as np
import pytest

from prl.env_host import global_states
from prl.env_host.global_random import seeded_reset
from prl.env_host.global_states import ByteCopier, PublicCopier, fastest_copier

DRAWS = {
    "kept normal of numpy": lambda: np.random.normal(),
    "kept normal of random": lambda: random.gauss(0, 1),
    "several blocks": lambda: (np.random.random(500).sum(), random.getrandbits(30_000)),
    "new seed": lambda: (np.random.seed(np.random.randint(99)), random.seed(random.random()), np.random.normal()),
    "new twister": lambda: (np.random.set_bit_generator(np.random.MT19937(np.random.randint(99))), random.random()),
}


@pytest.fixture(autouse=True)
def fresh_copier():
    generator = np.random.get_bit_generator()
    fastest_copier.cache_clear()
    yield
    np.random.set_bit_generator(generator)
    fastest_copier.cache_clear()


class Drawing:
    def __init__(self, draw):
        self.draw = draw

    def reset(self, seed=None):
        return np.random.random(), random.random()

    def step(self, action):
        return self.draw(), np.random.random()


def assert_instances_are_isolated(draw):
    def calls(environment):
        for step in range(8):
            yield environment.reset() if step == 4 else environment.step(0)

    alone = []
    for seed in (1, 2, 3):
        environment = Drawing(draw)
        seeded_reset(environment, seed)
        alone.append(list(calls(environment)))
    isolated = [seeded_reset(Drawing(draw), seed)[1] for seed in (1, 2, 3)]
    assert list(zip(*map(calls, isolated), strict=True)) == list(zip(*alone, strict=True))


@pytest.mark.parametrize("draw", DRAWS.values(), ids=DRAWS)
def test_instances_draw_as_if_they_were_alone(draw):
    assert type(fastest_copier()) is ByteCopier
    assert_instances_are_isolated(draw)


def test_a_state_outlasts_the_replacement_of_its_generator():
    copier = fastest_copier()
    states = copier.save()
    expected = np.random.random()
    np.random.set_bit_generator(np.random.MT19937(5))
    copier.restore(states)
    assert np.random.random() == expected


def test_the_check_leaves_the_users_states_alone():
    def draw_around(call):
        random.seed(7)
        np.random.seed(7)
        return random.gauss(0, 1), np.random.normal(), bool(call()), random.gauss(0, 1), np.random.normal()

    assert draw_around(fastest_copier) == draw_around(object)


@pytest.mark.parametrize("lost", range(3))
@pytest.mark.parametrize("is_found", [False, True], ids=["not found", "found in an unused place"])
def test_an_unknown_layout_falls_back_to_the_public_functions(monkeypatch, lost, is_found):
    find, calls = global_states._memory_holding, iter(range(3))

    def misled(owner, content):
        if next(calls) != lost:
            return find(owner, content)
        return memoryview(bytearray(content)) if is_found else find(owner, content[::-1])

    monkeypatch.setattr(global_states, "_memory_holding", misled)
    assert type(fastest_copier()) is PublicCopier
    assert_instances_are_isolated(lambda: (np.random.normal(), random.gauss(0, 1)))


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("before_check", [False, True])
def test_another_kind_of_global_generator_is_isolated_too(before_check):
    if not before_check:
        fastest_copier()
    np.random.set_bit_generator(np.random.PCG64(1))
    assert_instances_are_isolated(np.random.random)
    assert_instances_are_isolated(np.random.normal)
