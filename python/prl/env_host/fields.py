"""Splits an observation space into the fields of core/rollouts/observation_fields.hpp: images, a vector, a mask."""

from __future__ import annotations

import dataclasses
import json
import math
import shlex
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.errors import ContractError
from prl.env_host.images import Image, image_in, stack_of
from prl.env_host.observations import Writer, flat_size, writer_of
from prl.observation_parts import entry_at

Path = tuple[Any, ...]
# The Nature CNN needs images of this side. Smaller ones with values this low hold symbols, and are better flattened.
SMALLEST_LARGE_SIDE, LARGEST_SYMBOL = 36, 32
MOST_BOUNDS = 1024


def key_of(path: Path) -> str:
    return ".".join(map(str, path))


def name_of(path: Path, whole: str = "the observation") -> str:
    return whole + "".join(f"[{key!r}]" for key in path)


def _leaves(space: Any, ignored: Sequence[str], unused: set[str], path: Path = ()) -> Iterator[tuple[Path, Any]]:
    if key_of(path) in ignored:
        unused.discard(key_of(path))
    # Types are compared exactly, since a subclass may have registered its own way to flatten.
    elif type(space) is spaces.Tuple or (type(space) is spaces.Dict and {*map(type, space.spaces)} <= {str, int}):
        for key, part in space.spaces.items() if type(space) is spaces.Dict else enumerate(space.spaces):
            yield from _leaves(part, ignored, unused, (*path, key))
    else:
        yield path, space


def leaves_of(space: Any, ignored: Sequence[str]) -> list[tuple[Path, Any]]:
    unused = set(ignored)
    leaves = list(_leaves(space, ignored, unused))
    if unused:
        keys = ", ".join(key_of(path) for path, _ in _leaves(space, (), set())) or "none"
        raise ContractError(f"--ignore-keys: the observation has no entry {min(unused)!r}; its entries: {keys}")
    return leaves


def _is_large(image: Image) -> bool:
    return min(image.shape[-3:-1] if image.channels_last else image.shape[-2:]) >= SMALLEST_LARGE_SIDE


def has_small_images(space: Any, ignored: Sequence[str]) -> bool:
    return any((image := image_in(leaf)) and not _is_large(image) for _, leaf in leaves_of(space, ignored))


def choose_images(space: Any, ignored: Sequence[str], asked: str, observation: Any) -> str:
    """Resolves --images, given a first observation or None. The result is `whole` wherever that is equivalent."""
    images = {path: image for path, leaf in leaves_of(space, ignored) if (image := image_in(leaf))}
    if asked in ("auto", "flat"):
        try:
            small = (path for path, image in images.items() if not _is_large(image))
            symbolic = any(0 < np.max(entry_at(observation, path)) <= LARGEST_SYMBOL for path in small)
        except (LookupError, TypeError, ValueError):
            symbolic = False
        asked = "whole" if asked == "flat" and not (symbolic and () in images) else "large" if symbolic else "all"
    kept = [path for path, image in images.items() if _gets_cnn(asked, path, image)]
    if kept == [path for path in images if not path]:
        return "whole"
    return "none" if not kept else "all" if len(kept) == len(images) else "large"


def _gets_cnn(choice: str, path: Path, image: Image) -> bool:
    return choice == "all" or (choice == "whole" and not path) or (choice == "large" and _is_large(image))


def _bounds(bounds: NDArray[Any], widest: Callable[[Any], Any]) -> Any:
    """A Box's bounds for a file's header: one number if all are equal or too many, and None for no bound."""
    single = bounds.size > MOST_BOUNDS or len(set(bounds.flat)) == 1
    values = [one if math.isfinite(one) else None for one in map(float, [widest(bounds)] if single else bounds.flat)]
    return values[0] if single else values


@dataclasses.dataclass(frozen=True)
class Part:
    path: Path
    space: Any = dataclasses.field(compare=False)
    image: Image | None
    begin: int  # in words of the row
    end: int

    def json(self) -> dict[str, Any]:
        """The part's description, as prl/observation_parts.py reads it."""
        known: dict[str, Any] = {"path": self.path, "size": self.end - self.begin, "kind": "other"}
        if type(self.space) in (spaces.Box, spaces.MultiBinary):
            known |= {"kind": "image" if self.image else "values", "shape": list(map(int, self.space.shape))}
        elif type(self.space) in (spaces.Discrete, spaces.MultiDiscrete):
            counts = self.space.n if type(self.space) is spaces.Discrete else self.space.nvec
            known |= {"kind": "one_hot", "shape": list(map(int, self.space.shape))}
            known |= {"counts": np.ravel(counts).tolist(), "start": np.ravel(self.space.start).tolist()}
        if type(self.space) is spaces.Box:
            known |= {"low": _bounds(self.space.low, np.min), "high": _bounds(self.space.high, np.max)}
        return known | {"dtype": str(self.space.dtype)}


class Fields:
    """An observation's parts in a row, in the `order` of paths if given. `size` is in words and omits the mask."""

    def __init__(
        self, environment: Any, space: Any, images: str, ignored: Sequence[str], order: Sequence[Any] = ()
    ) -> None:
        found, places = [], {str(path): place for place, path in enumerate(order)}
        for path, leaf in sorted(leaves_of(space, ignored), key=lambda one: places.get(str(list(one[0])), len(order))):
            image = image_in(leaf, 1 if path else stack_of(environment))
            found.append((path, leaf, image if image and _gets_cnn(images, path, image) else None))
        self.parts: list[Part] = []
        self.size = 0
        for path, leaf, image in sorted(found, key=lambda part: part[2] is None):
            try:
                begin, self.size = self.size, self.size + (image.floats if image else flat_size(leaf))
            except ContractError as error:
                if not path:
                    raise
                key = shlex.quote(key_of(path))
                raise ContractError(f"{error}; or leave that entry out with --ignore-keys {key}") from None
            self.parts.append(Part(path, leaf, image, begin, self.size))
        self._paths_of_space = [path for path, _ in leaves_of(space, ignored)]
        self.images = [part.image for part in self.parts if part.image]
        self.nested = bool(self.images and self.parts[0].path)

    def json(self, replaces_wrapper: bool = False) -> str:
        """`replaces_wrapper` says that prl normalises observations in place of a wrapper."""
        described = [part.json() for part in self.parts]
        if replaces_wrapper:
            described[0]["replaces_wrapper"] = True
        for index, part in enumerate(self.parts):
            # A user's module gets the entries in the order of the space.
            place = self._paths_of_space.index(part.path)
            if place != index:
                described[index]["place"] = place
        return json.dumps(described)

    def writer(self, row: NDArray[np.float32], whole: str = "the observation") -> Writer:
        """A function that copies one observation into `row`. It raises ContractError if that does not fit."""
        writers = []
        for part in self.parts:
            own, name = row[part.begin : part.end], name_of(part.path, whole)
            writers.append(
                (part.path, part.image.writer(own, name) if part.image else writer_of(part.space, own, name))
            )
        if not writers[0][0]:
            return writers[0][1]

        def write(observation: Any) -> None:
            for path, write_part in writers:
                write_part(required_entry(observation, path, whole))

        return write


def required_entry(observation: Any, path: Path, whole: str = "the observation") -> Any:
    for depth, key in enumerate(path):
        try:
            observation = observation[key]
        except (LookupError, TypeError):
            raise ContractError(f"{name_of(path[:depth], whole)} has no entry {key!r}, which its space has") from None
    return observation
