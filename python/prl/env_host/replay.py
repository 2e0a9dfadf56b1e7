"""The replay check: does one seed with the same actions give the same episodes twice, also beside a second instance?

It steps instances as the training does, in the interpreter that has described the spaces and is never trained in.
runner/cli/replay_check.cpp limits its time, and words the warnings.
"""

from __future__ import annotations

import contextlib
import os
import tempfile
import time
import zlib
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from prl.env_host import ending, warn
from prl.env_host.random_player import RandomPlayer
from prl.env_host.rendering import rendering_warning
from prl.env_host.shared_batch import SharedBatch
from prl.env_host.solver_drift import exceeds_drift, is_drift
from prl.env_host.warn import Kind, layers_of, wrapper_warnings

_SEED, _OTHER_SEED = 11, 22
# The first episodes are truncated, so that a play has several resets however long the episodes are.
_FIRST_STEPS, _SHORT_EPISODE = 24, 4
_MOST_STEPS = 128
_SECONDS_OF_FIRST_STEPS, _SECONDS_OF_PLAY = 0.3, 0.05
# Two seeds that agree on so many different first observations do not agree by chance.
_TELLING_STARTS = 5
# After a failed check, a warning of one of these kinds names a likely cause.
_CAUSES = (Kind.OWN_GENERATOR, Kind.TORCH_RANDOM, Kind.GLOBAL_RANDOM, Kind.SHARED_VARIABLE)
_KEPT_VALUES = 16384
# The second instance's number lies above those of training and evaluation, and below those of spawned actors and of the
# next worker of prl tune (envs/README.md).
_SPARE_OFFSET = 900
# The second instance gets this time plus twice the loading time of the first. replay_check.cpp waits a little longer.
_SECONDS_FOR_SPARE = 0.2


class _Step(NamedTuple):
    checksum: int  # of the observation
    values: bytes  # a sample from the whole observation
    reward: bytes
    starts_episode: bool


class Hosted(NamedTuple):
    batch: Any
    first: Any = None  # the batch's first environment, or its vector environment
    make_another: Any = None  # makes a batch of one instance, whose number is higher than the first's by its argument
    takes_index: bool = False
    render_mode: Any = None  # as given with --env-arg


@contextlib.contextmanager
def _without_output() -> Iterator[None]:
    """What these instances print would be taken for the training's output."""
    saved = {descriptor: os.dup(descriptor) for descriptor in (1, 2)}
    with open(os.devnull, "wb") as nowhere:
        for descriptor in saved:
            os.dup2(nowhere.fileno(), descriptor)
    try:
        yield
    finally:
        for descriptor, copy in saved.items():
            os.dup2(copy, descriptor)
            os.close(copy)


def _sample(values: NDArray[Any]) -> NDArray[Any]:
    return values[:: len(values) // _KEPT_VALUES + 1]


def _seen(player: RandomPlayer, reward: bytes, starts_episode: bool) -> _Step:
    observation = player.shared.observations[0]
    pixels, numbers = observation[: player.image_floats].view(np.uint8), observation[player.image_floats :]
    values = np.concatenate([_sample(pixels) / 255, _sample(numbers)], dtype=np.float32)
    return _Step(zlib.crc32(observation.data), values.tobytes(), reward, starts_episode)


def _first_values(steps: list[_Step]) -> NDArray[np.float32]:
    return np.stack([np.frombuffer(step.values, np.float32) for step in steps[: _FIRST_STEPS + 1]])


def _play(player: RandomPlayer, seed: int, steps: int, between: Callable[[], object] = tuple) -> Iterator[_Step]:
    shared = player.shared
    player.reset(seed)
    yield _seen(player, b"", True)
    for step in range(1, steps + 1):
        between()
        player.step(truncate=step <= _FIRST_STEPS and step % _SHORT_EPISODE == 0)
        yield _seen(player, shared.rewards.tobytes(), shared.ends[0] != 0)


def _extend_while_quick(steps: list[_Step], play: Iterator[_Step]) -> None:
    """Appends as many of the play's steps as there is time for."""
    began = time.monotonic()
    for step in play:
        steps.append(step)
        if time.monotonic() - began > (_SECONDS_OF_FIRST_STEPS if len(steps) <= _FIRST_STEPS else _SECONDS_OF_PLAY):
            break


def _members_of(environment: Any) -> list[Any]:
    """The members that a vector environment holds in this process."""
    members = getattr(layers_of(environment)[-1], "envs", None)
    return members if isinstance(members, list) else []


def _freeze_statistics(environment: Any) -> None:
    """Wrappers that normalise remember earlier episodes, and have a warning of their own."""
    for outermost in (environment, *_members_of(environment)):
        for layer in layers_of(outermost):
            if hasattr(type(layer), "update_running_mean"):
                layer.update_running_mean = False
            elif any(kind.__name__ == "VecNormalize" for kind in type(layer).__mro__):
                layer.training = False


def _generator_of(environment: Any) -> Any:
    """The bit generator behind `self.np_random`, or None."""
    first = (*_members_of(environment), environment)[0]
    generator = getattr(getattr(first, "unwrapped", first), "_np_random", None)
    return generator.bit_generator if isinstance(generator, np.random.Generator) else None


class ReplayCheck:
    """Each public method returns the answer to one request: a verdict, the seconds so far, and what else was found."""

    def __init__(self, hosted: Hosted, shared: SharedBatch, time_limit: int, began: float) -> None:
        self._batch, self._environment, self._make_another, self._takes_index, self._render_mode = hosted
        self._began = began  # when the interpreter began to load
        self._loading_seconds = time.monotonic() - began
        self._time_limit = time_limit
        self._player = RandomPlayer(self._batch, shared, time_limit)
        self._spare: RandomPlayer | None = None
        self._steps: list[_Step] = []
        self._again: list[_Step] = []
        self._rendering = ""
        self._cause = (-1, "")  # a watch's warning, which is sent between the requests and would be lost

    def alone(self) -> str:
        return self._answer(self._verdict_alone)

    def make_spare(self) -> str:
        return self._answer(self._try_spare)

    def beside_another(self, offset: int) -> str:
        return self._answer(lambda: self._verdict_beside_another(offset))

    def _answer(self, judge: Callable[[], str]) -> str:
        verdict = "unchecked"
        # The training reports an error with a record, if its own steps meet it.
        with _without_output(), contextlib.suppress(Exception):
            verdict = judge()
        self._cause = next(((int(kind), text) for kind, text in warn.unsent if kind in _CAUSES), self._cause)
        kind, cause = self._cause
        return f"{verdict} {time.monotonic() - self._began} {kind}\n{cause}\n{self._rendering}"

    def _replay(self, seed: int, between: Callable[[], object] = tuple) -> list[_Step]:
        return list(_play(self._player, seed, len(self._steps) - 1, between))

    def _only_drifts(self) -> bool:
        pairs = list(zip(self._steps, self._again))
        differs_in_rewards_alone = all(first.checksum == second.checksum for first, second in pairs)
        if differs_in_rewards_alone or any(kind in _CAUSES for kind, _ in warn.unsent):
            return False
        starts = [first.starts_episode and second.starts_episode for first, second in pairs[: _FIRST_STEPS + 1]]
        return is_drift(_first_values(self._steps), _first_values(self._again), starts)

    def _draws_from_a_fixed_seed(self) -> bool:
        """Whether the last play drew from `self.np_random`, and another seed makes the same generator anew."""
        used = _generator_of(self._environment)
        if used is None or str(type(used)(used._seed_seq).state) == str(used.state):
            return False
        self._player.reset(_OTHER_SEED)
        new = _generator_of(self._environment)
        return new is not None and new is not used and np.array_equal(new._seed_seq.pool, used._seed_seq.pool)

    def _needs_second(self) -> bool:
        """A run has one vector environment in each interpreter. Two show something only if they hold their members."""
        return not self._batch.description.vectorised or hasattr(layers_of(self._environment)[-1], "envs")

    def _make_second(self, offset: int) -> RandomPlayer:
        another = self._make_another(offset)
        with tempfile.TemporaryFile() as memory:  # conda's Python has no os.memfd_create
            memory.truncate(self._player.shared.size)
            # With the first instance's actions, a shared copy of the last action would change nothing.
            return RandomPlayer(another, another.map(memory.fileno()), self._time_limit, action_seed=1)

    def _try_spare(self) -> str:
        """Tries a number that the run does not use, since a port or a folder may not be free a second time."""
        if self._takes_index and self._needs_second():
            # The factory may have only as many files or servers as the run needs, and may wait for a missing server.
            seconds = _SECONDS_FOR_SPARE + 2 * self._loading_seconds
            with contextlib.suppress(Exception, SystemExit, ending.Overdue), ending.within(seconds):
                spare = self._make_second(_SPARE_OFFSET)
                list(_play(spare, _OTHER_SEED, steps=1))
                self._spare = spare
        return "passed"

    def _verdict_alone(self) -> str:
        description = self._batch.description
        _freeze_statistics(self._environment)
        began = time.monotonic()
        play = _play(self._player, _SEED, _MOST_STEPS)
        self._steps = [next(play), next(play)]
        self._loading_seconds += time.monotonic() - began  # the first reset and step may load or compile something
        _extend_while_quick(self._steps, play)
        has_images = description.image is not None
        self._rendering = rendering_warning(self._environment, self._player.step, has_images, self._render_mode)
        if description.vectorised and (not self._batch.can_replay or wrapper_warnings(self._environment)):
            return "unchecked"  # It still updates statistics, or it takes no seeds, and the user has been told.
        second = self._replay(_SEED)
        if second == self._steps:
            # A cycle of episodes, such as the days of a week, may just fit into a play. One more reset shifts it.
            self._player.reset(_OTHER_SEED)
        # The first play decides nothing, since the very first reset may load the scene, as in PyBullet's own tasks.
        self._steps, self._again = second, self._replay(_SEED)
        if self._again != self._steps and not self._only_drifts():
            return "unrepeatable"
        starts = {step.checksum for step in self._steps if step.starts_episode}
        # A vector environment's members cannot be truncated, so those observations are no first ones.
        has_many_starts = len(starts) >= _TELLING_STARTS and not description.vectorised
        if (has_many_starts or self._draws_from_a_fixed_seed()) and self._replay(_OTHER_SEED) == self._steps:
            return "same-for-all-seeds"
        return "passed"

    def _verdict_beside_another(self, offset: int) -> str:
        if not self._needs_second():
            return "passed"
        others_play = _play(self._spare or self._make_second(offset), _OTHER_SEED, _MOST_STEPS)
        others_steps: list[_Step] = []  # the first is its reset

        def step_other() -> None:
            # Another seed may meet an error of its own. That ends the other play, and is no disturbance.
            with contextlib.suppress(Exception):
                others_steps.append(next(others_play))

        try:
            beside = self._replay(_SEED, step_other)
        except Exception:
            return "disturbed"
        undisturbed = "passed" if len(others_steps) > 1 else "unchecked"
        if self._again == self._steps:
            return undisturbed if beside == self._steps else "disturbed"
        return "disturbed" if exceeds_drift(*map(_first_values, (self._steps, self._again, beside))) else undisturbed
