"""Warns of draws from generators that the run's seed does not control: PyTorch's global one, and NumPy's objects.

These generators are only read. Seeding them would change the results of environments that seed them in their own way.
"""

from __future__ import annotations

import pickle
import sys
from collections.abc import Iterator, Sequence
from typing import Any

import numpy as np
from gymnasium import Space

from prl.env_host import global_random, unseeded_generators
from prl.env_host.attributes import own_attribute, own_values
from prl.env_host.unseeded_generators import is_unseeded, seed_of
from prl.env_host.warn import Kind, layers_of, warn


def _generators_in(value: Any, with_spaces: bool) -> Iterator[Any]:
    """The bit generators in a value. type() is used since isinstance() would query a proxy object."""
    if type(value) is np.random.Generator:
        yield value.bit_generator
    elif type(value) is np.random.RandomState and value is not np.random.mtrand._rand:  # see global_random.py
        yield value._bit_generator
    elif with_spaces and issubclass(type(value), Space):
        parts = own_attribute(value, "spaces", ())
        # A space with parts draws their seeds when prl seeds it. Its samples show in the parts' generators.
        if not parts:
            yield from _generators_in(own_attribute(value, "_np_random"), with_spaces)
        for part in parts.values() if isinstance(parts, dict) else parts:
            yield from _generators_in(part, with_spaces)


def _holders_of(environment: Any) -> Iterator[tuple[Any, str, bool]]:
    """Each module, layer and class from the outside in, with its name and whether instances share it."""
    for layer in layers_of(environment):
        kind = type(layer)
        yield sys.modules.get(kind.__module__), kind.__module__, True
        yield layer, kind.__name__, False
        for base in kind.__mro__:
            yield base, kind.__name__, True


def _generators_of(environment: Any, with_spaces: bool, searched: set[int]) -> dict[Any, bool]:
    """Maps each generator to whether a class or a module holds it. Those whose id is in `searched` are skipped."""
    found: dict[Any, bool] = {}
    for holder, _, shared in _holders_of(environment):
        if id(holder) in searched:
            continue
        if shared:
            searched.add(id(holder))
        for value in own_values(holder):
            for generator in _generators_in(value, with_spaces):
                found[generator] = shared or found.get(generator, False)
    return found


def _noted_places(with_spaces: bool) -> dict[Any, str]:
    places = unseeded_generators.places.copy()
    if with_spaces:
        places.update(unseeded_generators.places_of_spaces)
    return places


class GeneratorWatch:
    """Watches constructed environments' generators. Call look() after `next_look` steps, which grows each time."""

    def __init__(self, environments: Sequence[Any]) -> None:
        self.next_look = 4
        self._environments = environments
        self._first_states: dict[Any, Any] = {}
        # Constructors often sample a space only to learn a shape, so those draws do not count.
        for generator in self._generators(with_spaces=False):
            if is_unseeded(generator) and self._has_drawn(generator):
                name = self._name_of(generator, with_spaces=False)
                warn(
                    Kind.EARLY_RANDOM,
                    f"making the environment drew from the random generator of {name}, which has no seed; if the "
                    "environment keeps those numbers, a run does not repeat: draw them in reset() after "
                    "super().reset(seed=seed), or from numpy.random, which prl seeds before each constructor",
                )
        self._first_states = {generator: generator.state for generator in self._generators(with_spaces=True)}

    def look(self) -> None:
        self.next_look *= 4
        self._look_at_torch()
        for generator, shared in self._generators(with_spaces=True).items():
            if generator in global_random.module_generators:
                continue
            if not (shared or is_unseeded(generator)) or not self._has_drawn(generator):
                continue
            if shared:
                fault = (
                    "which belongs to no instance and gets no seed from prl, so instances may play the same episodes"
                )
            else:
                fault = "whose seed does not come from --seed, so a run may not repeat"
            name = self._name_of(generator, with_spaces=True)
            warn(
                Kind.OWN_GENERATOR,
                f"the environment draws from the random generator of {name}, {fault}: "
                "use self.np_random, and call super().reset(seed=seed) in reset()",
            )

    def _generators(self, with_spaces: bool) -> dict[Any, bool]:
        """Maps each generator to whether instances share it."""
        held: dict[Any, bool] = {}
        searched: set[int] = set()  # most of a look's time goes to the classes and modules, which instances share
        for environment in self._environments:
            for generator, of_class in _generators_of(environment, with_spaces, searched).items():
                held[generator] = of_class or generator in held
        return dict.fromkeys(_noted_places(with_spaces), False) | held

    def _name_of(self, generator: Any, with_spaces: bool) -> str:
        """The innermost attribute that holds the generator, or else the line that made it.

        Only a warning asks for a name, since reading names slows an environment down (attributes.py).
        """
        name = _noted_places(with_spaces).get(generator, "an unknown place")
        for environment in self._environments:
            for holder, owner, _ in _holders_of(environment):
                for attribute, value in list(getattr(holder, "__dict__", {}).items()):
                    if generator in _generators_in(value, with_spaces):
                        name = f"{owner}.{'np_random' if attribute == '_np_random' else attribute}"
        return name

    def _has_drawn(self, generator: Any) -> bool:
        first_state = self._first_states.get(generator)
        if first_state is None:
            seed = seed_of(generator)
            if seed is None:
                return False
            first_state = type(generator)(seed).state
        return pickle.dumps(generator.state) != pickle.dumps(first_state)

    def _look_at_torch(self) -> None:
        torch: Any = sys.modules.get("torch")
        if not hasattr(torch, "get_rng_state"):
            return
        if torch.initial_seed() <= unseeded_generators.LARGEST_TORCH_SEED:
            return
        if not torch.get_rng_state().equal(torch.Generator().manual_seed(torch.initial_seed()).get_state()):
            warn(
                Kind.TORCH_RANDOM,
                "the environment has drawn from PyTorch's global generator, which prl does not seed, so a run that "
                "uses those numbers does not repeat: call torch.manual_seed() in the constructor, and give reset() and "
                "step() a torch.Generator that is seeded from self.np_random",
            )
