"""The watch over the class attributes and global variables of an environment."""

import itertools
import math
from collections import Counter
from dataclasses import dataclass

import gymnasium
import numpy as np
import pytest

from prl.env_host import variable_watch

LEVEL = 0


@dataclass
class Tally:
    wins: int = 0


@pytest.fixture
def warnings(monkeypatch):
    texts = []
    monkeypatch.setattr(variable_watch, "warn", lambda kind, text: texts.append(text))
    return texts


@pytest.mark.parametrize(
    ("first", "change"),
    [
        (0, lambda kind: setattr(kind, "shared", 1)),
        (None, lambda kind: setattr(kind, "shared", 0.5)),
        ([], lambda kind: kind.shared.append(object())),
        ({"level": [1]}, lambda kind: kind.shared["level"].append(2)),
        (Counter(a=1), lambda kind: kind.shared.update("a")),
        (np.zeros((2, 2)), lambda kind: kind.shared.fill(1)),
        (itertools.count(), lambda kind: next(kind.shared)),
        (Tally(), lambda kind: setattr(kind.shared, "wins", 1)),
    ],
)
def test_a_changed_attribute_of_a_base_class_is_named_through_wrappers(warnings, first, change):
    class Base(gymnasium.Env):
        shared = first

    class Environment(Base):
        pass

    watch = variable_watch.VariableWatch([gymnasium.Wrapper(Environment())])
    watch.look()
    watch.look()
    assert not warnings
    change(Base)
    watch.look()
    assert [text.split()[0] for text in warnings] == ["Base.shared"]


def test_a_changed_global_variable_is_named(warnings, monkeypatch):
    watch = variable_watch.VariableWatch([Tally()])
    watch.look()
    monkeypatch.setitem(globals(), "LEVEL", 1)
    watch.look()
    assert [text.split()[0] for text in warnings] == [f"{__name__}.LEVEL"]


def test_constants_early_caches_and_the_state_of_instances_are_no_change(warnings):
    class Environment(gymnasium.Env):
        missing = math.nan
        steps = 0

    environment = Environment()
    watch = variable_watch.VariableWatch([environment])
    Environment.instances = [environment]
    Environment.newest = environment
    watch.look()
    environment.steps += 1
    watch.look()
    assert not warnings
