"""Private copies of the global generators of `random` and `numpy.random`, for environments that use those.

Such an environment is deterministic by itself, but would take numbers from its neighbours in the same interpreter, so
results would depend on the number of workers. Exchanging the states takes time, and other environments are spared it.

An instance gets the copies if its `reset` or its first three steps draw from these generators. Whenever prl seeds an
instance, it also seeds the generators that the module seeded on import, and PyTorch's if the module imports PyTorch.
"""

from __future__ import annotations

import gc
import pickle
import random
import sys
import zlib
from collections.abc import Callable
from typing import Any

import numpy as np

from prl.env_host import unseeded_generators
from prl.env_host.global_states import fastest_copier

TRIAL_STEPS = 3

# The generators that the user's import has seeded. Each process has a copy, and the copies would all draw the same.
module_generators: dict[Any, int] = {}


def find_module_generators() -> dict[Any, int]:
    """PyTorch's global generator and the seeded ones that gc.freeze() has not set aside, each with a number."""
    found = {}
    for each in gc.get_objects():
        if type(each) is random.Random and each not in unseeded_generators.python_generators:
            found[each] = zlib.crc32(str(each.getstate()).encode())
        elif issubclass(type(each), np.random.BitGenerator) and not unseeded_generators.is_unseeded(each):
            found[each] = zlib.crc32(str(each.state).encode())
    if torch := sys.modules.get("torch"):
        found[torch.default_generator] = 0
    return found


def _seed_module_generators(seed: int) -> None:
    for generator, number in module_generators.items():
        own_seed = int(np.random.SeedSequence([seed, number]).generate_state(1)[0])
        if isinstance(generator, np.random.BitGenerator):
            generator.state = type(generator)(own_seed).state
        elif isinstance(generator, random.Random):
            generator.seed(own_seed)
        else:
            generator.manual_seed(own_seed)


def _states() -> tuple[Any, ...]:
    return fastest_copier().save()


class _Isolated:
    def __init__(self, environment: Any) -> None:
        self._environment = environment
        self._copier = fastest_copier()
        self._states = self._copier.save()

    def step(self, action: Any) -> Any:
        self._copier.restore(self._states)
        result = self._environment.step(action)
        self._states = self._copier.save()
        return result

    def reset(self) -> Any:
        self._copier.restore(self._states)
        result = self._environment.reset()
        self._states = self._copier.save()
        return result


def seeded_reset(environment: Any, seed: int) -> tuple[Any, Any]:
    """Resets with a seed. Returns the result, and the object to call step() and reset() on afterwards."""
    _seed_module_generators(seed)
    # The global seed differs from the environment's, or its own call of np.random.seed(seed) would go unnoticed.
    random.seed(seed ^ 3)
    np.random.seed(seed ^ 3)
    # After np.random.set_bit_generator(), NumPy before 2.5 keeps the spare normal number of the last instance.
    if type(np.random.mtrand._rand._bit_generator) is not np.random.MT19937:
        np.random.set_state({**np.random.get_state(legacy=False), "has_gauss": 0, "gauss": 0.0})
    before = pickle.dumps(_states())
    result = environment.reset(seed=seed)
    return result, environment if pickle.dumps(_states()) == before else _Isolated(environment)


class OnTrial(_Isolated):
    """Isolates the first steps after a seeded reset, then gives `decide` the object to step afterwards."""

    def __init__(self, environment: Any, decide: Callable[[Any], None]) -> None:
        super().__init__(environment)
        self._first, self._decide, self._left = pickle.dumps(self._states), decide, TRIAL_STEPS

    def step(self, action: Any) -> Any:
        result = super().step(action)
        self._left -= 1
        if self._left == 0:
            self._decide(self._environment if pickle.dumps(self._states) == self._first else self)
        return result
