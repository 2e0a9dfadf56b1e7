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

from prl.env_host import unseeded_generators
from prl.env_host.warn import Kind, layers_of, warn

# Without a seed, NumPy takes 128 bits from the system and PyTorch at least 53. Seeds that people choose are smaller.
_LARGEST_NUMPY_SEED = 2**64
_LARGEST_TORCH_SEED = 2**32


def _generators_in(value: Any, with_spaces: bool) -> Iterator[Any]:
    """The bit generators in a value. type() is used since isinstance() would query a proxy object."""
    if type(value) is np.random.Generator:
        yield value.bit_generator
    elif type(value) is np.random.RandomState and value is not np.random.mtrand._rand:  # see global_random.py
        yield value._bit_generator
    elif with_spaces and issubclass(type(value), Space):
        parts = vars(value).get("spaces", ())
        # A space with parts draws their seeds when prl seeds it. Its samples show in the parts' generators.
        if not parts:
            yield from _generators_in(vars(value).get("_np_random"), with_spaces)
        for part in parts.values() if isinstance(parts, dict) else parts:
            yield from _generators_in(part, with_spaces)


def _generators_of(environment: Any, with_spaces: bool) -> dict[Any, tuple[str, bool]]:
    """Maps each generator to the innermost attribute that holds it, and whether that is a class's or a module's."""
    found: dict[Any, tuple[str, bool]] = {}
    for layer in layers_of(environment):
        module = sys.modules.get(type(layer).__module__)
        for holder in (module, layer, *type(layer).__mro__):
            owner = type(layer).__module__ if holder is module else type(layer).__name__
            for attribute, value in list(getattr(holder, "__dict__", {}).items()):
                name = "np_random" if attribute == "_np_random" else attribute
                for generator in _generators_in(value, with_spaces):
                    shared = holder is not layer or found.get(generator, ("", False))[1]
                    found[generator] = (f"{owner}.{name}", shared)
    return found


def _seed_of(generator: Any) -> Any:
    """The generator's SeedSequence, or None for a RandomState that was seeded with a number."""
    seed = getattr(generator, "_seed_seq", None)  # NumPy 1.25 made it public
    return seed if isinstance(seed, np.random.SeedSequence) else None


def _is_unseeded(generator: Any) -> bool:
    seed = _seed_of(generator)
    return seed is not None and isinstance(seed.entropy, int) and seed.entropy > _LARGEST_NUMPY_SEED


class GeneratorWatch:
    """Watches constructed environments' generators. Call look() after `next_look` steps, which grows each time."""

    def __init__(self, environments: Sequence[Any]) -> None:
        self.next_look = 4
        self._environments = environments
        self._torch_state: Any = None
        self._first_states: dict[Any, Any] = {}
        # Constructors often sample a space only to learn a shape, so those draws do not count.
        for generator, (name, _) in self._generators(with_spaces=False).items():
            if _is_unseeded(generator) and self._has_drawn(generator):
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
        for generator, (name, shared) in self._generators(with_spaces=True).items():
            if not (shared or _is_unseeded(generator)) or not self._has_drawn(generator):
                continue
            if shared:
                fault = "which all instances share, so results depend on the number of workers"
            else:
                fault = "whose seed does not come from --seed, so a run may not repeat"
            warn(
                Kind.OWN_GENERATOR,
                f"the environment draws from the random generator of {name}, {fault}: "
                "use self.np_random, and call super().reset(seed=seed) in reset()",
            )

    def _generators(self, with_spaces: bool) -> dict[Any, tuple[str, bool]]:
        """Maps each generator to its attribute, or else the line that made it, and whether instances share it."""
        held: dict[Any, tuple[str, bool]] = {}
        for environment in self._environments:
            for generator, (name, of_class) in _generators_of(environment, with_spaces).items():
                held[generator] = (name, of_class or generator in held)
        places = unseeded_generators.places.copy()
        if with_spaces:
            places.update(unseeded_generators.places_of_spaces)
        noted = {generator: (place, False) for generator, place in places.items()}
        return noted | held

    def _has_drawn(self, generator: Any) -> bool:
        first_state = self._first_states.get(generator)
        if first_state is None:
            seed = _seed_of(generator)
            if seed is None:
                return False
            first_state = type(generator)(seed).state
        return pickle.dumps(generator.state) != pickle.dumps(first_state)

    def _look_at_torch(self) -> None:
        torch: Any = sys.modules.get("torch")
        if not hasattr(torch, "get_rng_state"):
            return
        before = self._torch_state
        self._torch_state = state = torch.get_rng_state()
        if state.equal(torch.Generator().manual_seed(torch.initial_seed()).get_state()):
            return
        if torch.initial_seed() > _LARGEST_TORCH_SEED:
            fault = "which prl does not seed, so a run that uses those numbers does not repeat"
        elif before is not None and not state.equal(before):
            fault = "which all instances share, so results can depend on the number of workers"
        else:
            return
        warn(
            Kind.TORCH_RANDOM,
            f"the environment has drawn from PyTorch's global generator, {fault}: call torch.manual_seed() in the "
            "constructor, and give reset() and step() a torch.Generator that is seeded from self.np_random",
        )
