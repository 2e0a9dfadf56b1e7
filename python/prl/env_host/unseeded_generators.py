"""Notices when a new NumPy generator, even one that is never stored, or a global one is seeded by the system."""

from __future__ import annotations

import contextlib
import functools
import gc
import os
import random
import sys
import traceback
import weakref
from collections.abc import Iterator
from types import FrameType
from typing import Any

import numpy as np
from gymnasium import Space

from prl.env_host.warn import Kind, warn

# An environment may make a generator in every step, and noting one can take a millisecond.
_MOST_LOOKS = 256
# Without a seed, NumPy takes 128 bits from the system and PyTorch at least 53. Seeds that people choose are smaller.
LARGEST_TORCH_SEED = 2**32
_LARGEST_NUMPY_SEED = 2**64

# The file and line that made each bit generator.
places: dict[Any, str] = {}
places_of_spaces: dict[Any, str] = {}
python_generators: weakref.WeakSet[random.Random] = weakref.WeakSet()
_pauses: list[None] = []
looks = 0  # how often the environment has asked the system for a seed, up to _MOST_LOOKS


@contextlib.contextmanager
def not_noting() -> Iterator[None]:
    """The context of code that is not the environment's."""
    _pauses.append(None)
    try:
        yield
    finally:
        _pauses.pop()


def seed_of(generator: Any) -> Any:
    """The generator's SeedSequence, or None for a RandomState that was seeded with a number."""
    seed = getattr(generator, "_seed_seq", None)  # NumPy 1.25 made it public
    return seed if isinstance(seed, np.random.SeedSequence) else None


def is_unseeded(generator: Any) -> bool:
    seed = seed_of(generator)
    return seed is not None and isinstance(seed.entropy, int) and seed.entropy > _LARGEST_NUMPY_SEED


def _being_made() -> list[Any]:
    """Bit generators that have no seed yet. Their compiled constructor has no frame that would show them."""
    young = gc.get_objects(generation=0) + gc.get_objects(generation=1)
    generators = [each for each in young if issubclass(type(each), np.random.BitGenerator)]
    return [generator for generator in generators if getattr(generator, "_seed_seq", None) is None]


def _is_harmless(caller: FrameType) -> bool:
    if _pauses:
        return True
    # A copy starts without a seed too, and then gets the state of its original.
    if caller.f_globals.get("__name__") == "numpy.random._pickle":
        return True
    # Installed libraries draw for themselves while they are imported, as SciPy does for its documentation.
    importing = any("importlib._bootstrap" in frame.f_code.co_filename for frame, _ in traceback.walk_stack(caller))
    return importing and f"-packages{os.sep}" in caller.f_code.co_filename


def _place_of(caller: FrameType) -> str:
    return f"{os.path.basename(caller.f_code.co_filename)}:{caller.f_lineno}"


def _watch_seed_of(module: Any) -> None:
    original = module.seed

    @functools.wraps(original)
    def seed(*arguments: Any, **keywords: Any) -> Any:
        number = arguments[0] if arguments else keywords.get("seed", keywords.get("a"))
        caller = sys._getframe(1)
        if number is None and not _is_harmless(caller):
            warn(
                Kind.OWN_GENERATOR,
                f"{_place_of(caller)} calls {module.__name__}.seed() without a number; if the environment draws from "
                "that generator, a run does not repeat: seed it only with a number, as reset() mostly gets seed=None",
            )
        return original(*arguments, **keywords)

    module.seed = seed


def _note_python_generators() -> None:
    original = random.Random.seed

    @functools.wraps(original)
    def seed(generator: random.Random, a: Any = None, version: int = 2) -> None:
        if a is None:
            python_generators.add(generator)
        else:
            python_generators.discard(generator)
        original(generator, a, version)

    random.Random.seed = seed  # type: ignore[method-assign, assignment]


def seed_anew() -> None:
    """Gives the unseeded generators other seeds from the system. All forks would otherwise draw the same numbers."""
    with not_noting():
        for generator in filter(is_unseeded, (*places, *places_of_spaces)):
            has_drawn = str(generator.state) != str(type(generator)(generator._seed_seq).state)
            generator.__init__()
            if has_drawn:
                generator.random_raw()  # generator_watch.py still has to see that
    for python_generator in list(python_generators):
        python_generator.seed()
    torch = sys.modules.get("torch")
    if torch is not None and torch.initial_seed() > LARGEST_TORCH_SEED:
        torch.default_generator.seed()


def watch_global_seeds() -> None:
    _note_python_generators()
    _watch_seed_of(random)
    _watch_seed_of(np.random)


def start_noting() -> None:
    """Wraps the function by which NumPy asks the system for a seed. The seeds stay as they are."""
    module: Any = np.random.bit_generator
    system_bits = getattr(module, "randbits", None)
    if system_bits is None:
        return

    def randbits(count: int) -> Any:
        global looks
        caller = sys._getframe(1)
        if looks < _MOST_LOOKS and not _is_harmless(caller):
            looks += 1
            for generator in _being_made():
                places[generator] = _place_of(caller)
        return system_bits(count)

    module.randbits = randbits


def start_noting_spaces() -> None:
    """Notes unseeded generators of spaces. start_noting() misses them, as Gymnasium asks for the seed first."""
    space_class: Any = Space
    original = space_class.seed

    @functools.wraps(original)
    def seed(space: Any, seed: Any = None) -> Any:
        used = original(space, seed)
        if seed is None and not _pauses:
            if len(places_of_spaces) >= _MOST_LOOKS:
                oldest = next(iter(places_of_spaces.copy()))
                places_of_spaces.pop(oldest, None)
            caller = sys._getframe(1)
            while caller.f_back and caller.f_globals.get("__name__", "").startswith("gymnasium.spaces"):
                caller = caller.f_back
            places_of_spaces[space.np_random.bit_generator] = f"the space at {_place_of(caller)}"
        return used

    space_class.seed = seed
