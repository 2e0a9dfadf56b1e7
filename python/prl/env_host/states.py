"""Numbers the members of a discrete observation space, so that each is one row of a table.

The entries of an observation are the digits of its row's index, and the last one changes fastest, as in
numpy.ravel_multi_index. prl/table_rows.py numbers them in the same way.
"""

from __future__ import annotations

import json
import math
import shlex
from collections.abc import Callable, Sequence
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.errors import ContractError
from prl.env_host.fields import Fields, Path, key_of, leaves_of, name_of, required_entry
from prl.env_host.observations import Writer, mismatch
from prl.env_host.tensors import host_array
from prl.observation_parts import MASK_KEYS

# Workers get the whole table in every round, which at this size takes about as long as the round's steps.
MOST_CELLS = 4_000_000


def _is_mask(path: Path) -> bool:
    return bool(path) and path[0] in MASK_KEYS


def _is_integer_box(path: Path, space: Any) -> bool:
    return type(space) is spaces.Box and space.dtype.kind in "biu" and space.is_bounded() and not _is_mask(path)


def _digits_of(path: Path, space: Any) -> list[range]:
    """The values that each number in an entry can take."""
    if type(space) is spaces.Discrete:
        return [range(int(space.start), int(space.start) + int(space.n))]
    if type(space) is spaces.MultiDiscrete:
        pairs = zip(space.start.ravel().tolist(), space.nvec.ravel().tolist())
        return [range(start, start + count) for start, count in pairs]
    # Many environments declare their action mask as a Box.
    if type(space) is spaces.MultiBinary or (type(space) is spaces.Box and _is_mask(path)):
        return [range(2)] * math.prod(space.shape)
    if _is_integer_box(path, space):
        return [range(low, high + 1) for low, high in zip(space.low.ravel().tolist(), space.high.ravel().tolist())]
    kind = type(space).__name__
    remedy = "make it Discrete, MultiDiscrete or MultiBinary in a wrapper"
    if type(space) is spaces.Box and space.dtype.kind == "f":
        kind = "Box of floats"
        remedy = "divide it into bins as gymnasium.wrappers.DiscretizeObservation does"
    elif type(space) is spaces.Box:
        kind = "Box without bounds"
        remedy = "give it a finite low and high"
    remedy = f"give --algorithm dqn, or {remedy}"
    if path:
        remedy += f"; if the policy does not need it, give --ignore-keys {shlex.quote(key_of(path))}"
    raise ContractError(f"a table needs discrete observations, and {name_of(path)} is a {kind}: {remedy}")


def count_states(observed: Any, actions: Any, ignored: Sequence[str]) -> int:
    """The rows of the table for these spaces. Raises ContractError if they make no table, or too large a one."""
    if not isinstance(actions, spaces.Discrete):
        raise ContractError(
            f"a table needs Discrete actions, as dqn does, and these are a {type(actions).__name__}: "
            "give --algorithm ppo, or number the actions in a wrapper"
        )
    leaves = leaves_of(observed, ignored)
    # len() fails for a range as wide as an int64, and an image's states have too many digits to multiply them out.
    counts = [digit.stop - digit.start for path, space in leaves for digit in _digits_of(path, space)]
    magnitude = sum(map(math.log10, counts))
    states = math.prod(counts) if magnitude < 15 else None
    if states is not None and states * int(actions.n) <= MOST_CELLS:
        return states
    remedy = "give --algorithm dqn"
    if masks := [path[0] for path, _ in leaves if _is_mask(path)]:
        remedy += f", or keep the mask out of the state with --ignore-keys {masks[0]}, which still honours it"
    shown = f"{states:,}" if states is not None else f"about 1e{magnitude:.0f}"
    raise ContractError(
        f"its table would have {shown} states of {actions.n} actions, and prl takes {MOST_CELLS:,} cells: {remedy}"
    )


def _entry_reader(path: Path, space: Any, name: str) -> Callable[[int, Any], int]:
    """A function that appends the digits of an entry's value to an index."""
    digits = _digits_of(path, space)
    first = digits[0]

    def append(index: int, value: Any) -> int:
        if type(value) is int and not space.shape and value in first:  # the usual case needs no array
            return index * len(first) + value - first.start
        try:
            array = np.asarray(host_array(value))
            if array.shape != space.shape and not array.size == len(digits) == 1:
                raise ValueError
            for digit, number in zip(digits, array.ravel().tolist()):
                if number != int(number):
                    raise ValueError
                index = index * len(digit) + digit.index(int(number))
        except (TypeError, ValueError, OverflowError):
            raise mismatch(name, value, space) from None
        return index

    return append


class StateFields(Fields):
    """Fields whose row has one word, the index of the state."""

    def __init__(
        self, environment: Any, space: Any, images: str, ignored: Sequence[str], order: Sequence[Any] = ()
    ) -> None:
        super().__init__(environment, space, "none", ignored, order)
        self.size = min(self.size, 1)
        self.space = space

    def json(self, replaces_wrapper: bool = False) -> str:
        described = json.loads(super().json(replaces_wrapper))
        for entry, part in zip(described, self.parts):
            if _is_integer_box(part.path, part.space):
                digits = _digits_of(part.path, part.space)
                entry["counts"] = [len(digit) for digit in digits]
                entry["start"] = [digit.start for digit in digits]
        return json.dumps(described)

    def writer(self, row: NDArray[np.float32], whole: str = "the observation") -> Writer:
        readers = [(part.path, _entry_reader(part.path, part.space, name_of(part.path, whole))) for part in self.parts]

        def write(observation: Any) -> None:
            index = 0
            for path, append in readers:
                index = append(index, required_entry(observation, path, whole) if path else observation)
            row[0] = index

        return write
