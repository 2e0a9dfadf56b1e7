"""Saves and restores the states of the global generators of `random` and `numpy.random`.

Their public functions convert each of a state's 624 words, which takes far longer than a cheap environment's step. So
the states are copied as bytes, wherever a check at the start shows that this restores them whole.
"""

from __future__ import annotations

import functools
import random
import struct
import sys
from typing import Any

import numpy as np

States = tuple[Any, ...]


class PublicCopier:
    """Uses only the modules' public functions."""

    def save(self) -> States:
        return random.getstate(), np.random.get_state(legacy=False)

    def restore(self, states: States) -> None:
        random.setstate(states[0])
        np.random.set_state(states[1])


def _memory_holding(owner: object, content: bytes) -> memoryview:
    """The part of an object's own memory that has this content now. Raises ValueError if there is none."""
    import ctypes  # not every build of Python has it

    whole = memoryview((ctypes.c_char * type(owner).__basicsize__).from_address(id(owner))).cast("B")
    start = whole.tobytes().index(content)
    return whole[start : start + len(content)]


class ByteCopier(PublicCopier):
    """Finds the states in CPython's memory by their content. The constructor overwrites both of them."""

    def __init__(self) -> None:
        # Holding the two generators also keeps the memory of their states alive.
        self._python: Any = vars(random)["_inst"]
        self._numpy: Any = np.random.mtrand._rand
        self._twister = self._numpy._bit_generator
        self._python.seed(1)
        self._numpy.seed(2)
        self._draw()
        *words, position = self._python.getstate()[1]
        self._python_words = _memory_holding(self._python, struct.pack("i624I", position, *words))
        state = self._numpy.get_state(legacy=False)
        words, position = state["state"]["key"], state["state"]["pos"]
        self._numpy_words = _memory_holding(self._twister, struct.pack("624Ii", *words, position))
        self._numpy_normal = _memory_holding(self._numpy, struct.pack("id", state["has_gauss"], state["gauss"]))

    def _draw(self) -> list[float]:
        # Both generators make normal numbers in pairs, and keep the second one as a part of their state.
        return [self._python.gauss(0, 1), self._python.random(), self._numpy.normal(), self._numpy.random()]

    def repeats_draws(self) -> bool:
        """Whether a restored state gives the same numbers again, both with and without a kept normal number."""
        for _ in range(2):
            states = self.save()
            drawn = self._draw()
            self._python.seed(3)
            self._numpy.seed(4)
            self._draw()
            self._draw()
            self.restore(states)
            if self._draw() != drawn:
                return False
        return True

    def save(self) -> States:
        if self._numpy._bit_generator is not self._twister:  # after np.random.set_bit_generator()
            return super().save()
        numpy_words, numpy_normal = self._numpy_words.tobytes(), self._numpy_normal.tobytes()
        return self._python_words.tobytes(), self._python.gauss_next, numpy_words, numpy_normal

    def restore(self, states: States) -> None:
        if not isinstance(states[0], bytes):
            super().restore(states)
            return
        # Another thread may be drawing without the GIL.
        with self._twister.lock:
            self._python_words[:], self._python.gauss_next, self._numpy_words[:], self._numpy_normal[:] = states
        if self._numpy._bit_generator is not self._twister:
            self._numpy._bit_generator.state = self._twister.state


@functools.cache
def fastest_copier() -> PublicCopier:
    """A ByteCopier if it passes its check, or else a PublicCopier. Both generators keep their states."""
    public = PublicCopier()
    if sys.implementation.name != "cpython":  # where id() is no address
        return public
    states = public.save()
    try:
        copier = ByteCopier()
        return copier if copier.repeats_draws() else public
    except (ImportError, AttributeError, LookupError, TypeError, ValueError, struct.error):
        return public
    finally:
        public.restore(states)
