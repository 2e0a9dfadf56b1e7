"""One worker's environments as one Gymnasium VectorEnv or EnvPool.

With next-step autoreset, the step after an episode's last one ignores the action and only resets. It is marked, and prl
takes it out of the rollout. Idle members are stepped too, unseen: prl seeds them again before it looks at them.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

import gymnasium
import numpy as np
from gymnasium import spaces
from numpy.typing import NDArray

from prl.env_host.actions import action_size, batch_reader_of
from prl.env_host.errors import ContractError
from prl.env_host.fields import Part, name_of, required_entry
from prl.env_host.infos import number_of
from prl.env_host.inspection import LARGEST_INT, Inspection
from prl.env_host.masks import mask_in, mask_method
from prl.env_host.observations import Writer, writer_of
from prl.env_host.setting import Setting
from prl.env_host.shared_batch import (
    GAME_GOES_ON,
    LAST_STEP,
    RESET,
    RESET_STEP,
    STEP,
    TERMINATED,
    TRUNCATED,
    SharedBatch,
)

UNSEEDED = (
    "an EnvPool takes its seeds when it is made, so all workers and evaluations repeat the same episodes: "
    "give the factory a parameter `seed`, pass it on to EnvPool, and omit --env-arg seed"
)


def member(batched: Any, i: int) -> Any:
    """Environment i's share of a batched observation, info or mask."""
    if isinstance(batched, Mapping):
        # Gymnasium's entry `_key` says which environments have `key`.
        present = (key for key in batched if f"_{key}" not in batched or batched[f"_{key}"][i])
        return {key: member(batched[key], i) for key in present}
    return batched[i] if isinstance(batched, (np.ndarray, list, tuple)) else batched


def _bytes_of(flags: Any) -> int:
    return int.from_bytes(np.asarray(flags, bool).tobytes(), "little")


def _rows_writer(part: Part, rows: NDArray[np.float32]) -> Writer:
    own, name = rows[:, part.begin : part.end], name_of(part.path)
    if type(part.space) not in (spaces.Box, spaces.MultiBinary):
        writers = [writer_of(part.space, row, name) for row in own]

        def write_each(values: Any) -> None:
            for write_one, value in zip(writers, values, strict=True):
                write_one(value)

        return write_each
    target = part.image.view(own) if part.image else own.reshape(len(own), *part.space.shape)

    def write(values: Any) -> None:
        if np.shape(values) != target.shape:
            raise ContractError(f"{name} has shape {np.shape(values)}, but a batch of its space has {target.shape}")
        target[...] = values

    return write


class VectorBatch:
    """`remake` makes the environment anew with a list of seeds, if its factory takes them."""

    def __init__(self, vector: Any, setting: Setting, remake: Callable[[list[int]], Any] | None) -> None:
        self._vector, self._info_keys = vector, setting.info_keys
        self._is_pool = type(vector.unwrapped).__module__.startswith("envpool") or hasattr(
            vector.unwrapped, "all_env_ids"
        )
        self._remake = remake if self._is_pool else None
        mode = vector.metadata.get("autoreset_mode", "NextStep")
        mode = getattr(mode, "value", mode)
        if mode not in ("NextStep", "SameStep") or gymnasium.__version__.startswith("0."):
            raise ContractError("a vector environment needs Gymnasium 1, and autoreset_mode NextStep or SameStep")
        if self._is_pool and vector.unwrapped.config["batch_size"] not in (0, vector.num_envs):
            raise ContractError("it is an asynchronous EnvPool: omit batch_size, and give prl --schedule async")
        self._next_step = mode == "NextStep"
        self._steps_members = isinstance(
            vector.unwrapped, (gymnasium.vector.SyncVectorEnv, gymnasium.vector.AsyncVectorEnv)
        )
        actions, method = vector.single_action_space, self._mask_method()
        self._found = found = Inspection(
            vector,
            (vector.single_observation_space, actions),
            setting,
            self._first_of_one,
            method and (lambda: member(method(), 0)),
        )
        self._method = method
        self._read_actions = batch_reader_of(actions, vector.num_envs, setting.rescale)
        warnings = found.description().warnings + ((UNSEEDED,) if self._is_pool and not remake else ())
        self.description = found.description(vectorised=True, reset_steps=self._next_step, warnings=warnings)

    def close(self) -> None:
        self._vector.close()

    def _mask_method(self) -> Callable[[], Any] | None:
        if method := mask_method(self._vector):
            return method
        inner = self._vector.unwrapped
        # A call that fails would end the workers of an AsyncVectorEnv.
        if self._steps_members and inner.call("has_wrapper_attr", "action_masks")[0]:
            return lambda: inner.call("action_masks")
        return None

    def _first_of_one(self) -> tuple[Any, Any]:
        observations, info = self._vector.reset(seed=None if self._is_pool else 0)
        return self._observation_of(observations, self._vector.single_observation_space), member(info, 0)

    def _observation_of(self, batched: Any, space: Any) -> Any:
        if isinstance(space, spaces.Dict):
            return {key: self._observation_of(batched[key], part) for key, part in space.items()}
        if isinstance(space, spaces.Tuple):
            return tuple(map(self._observation_of, batched, space))
        return batched[0]

    def map(self, descriptor: int) -> SharedBatch:
        count, fields = self._vector.num_envs, self._found.fields
        size = action_size(self._vector.single_action_space)
        shared = SharedBatch(descriptor, count, self._found.row_size, size, len(self._info_keys))
        self._writers = [(part.path, _rows_writer(part, shared.observations)) for part in fields.parts]
        self._final_writers = [] if self._next_step else [fields.writer(row) for row in shared.final_observations]
        self._commands, self._rewards, self._ends = map(np.asarray, (shared.commands, shared.rewards, shared.ends))
        self._resetting = 0
        return shared

    def run(self, shared: SharedBatch) -> None:
        shared.progress[0] += 1
        commands = shared.commands.tobytes()
        if RESET in commands:
            self._reset(shared, [seed & LARGEST_INT for seed in shared.seeds])
        elif any(commands):
            self._step(shared, commands.count(STEP) == len(commands))

    def _reset(self, shared: SharedBatch, seeds: list[int]) -> None:
        if self._remake:
            self._vector.close()
            self._vector = self._remake([seed % LARGEST_INT for seed in seeds])
            self._method = self._mask_method()
        observations, info = self._vector.reset(
            seed=None if self._is_pool else seeds if self._steps_members else seeds[0]
        )
        self._resetting = 0
        self._observe(shared, observations, info, ())

    def _observe(self, shared: SharedBatch, observations: Any, info: Any, ended: Sequence[int]) -> None:
        for path, write in self._writers:
            write(required_entry(observations, path))
        if masks := self._found.masks:
            source = self._found.mask_source
            all_masks = self._method() if self._method and source == "method" else None
            all_masks = mask_in(info if source == "info" else observations) if all_masks is None else all_masks
            for i, row in enumerate(shared.observations):
                masks.write(member(all_masks, i), row[-masks.size :], i in ended)

    def _step(self, shared: SharedBatch, plain: bool) -> None:
        observations, rewards, terminated, truncated, info = self._vector.step(self._read_actions(shared.actions))
        self._rewards[:] = rewards
        # One byte an environment in a Python integer: NumPy's calls would take a fifth of a small EnvPool's step.
        stopped, cut_off = _bytes_of(terminated), _bytes_of(truncated)
        flags = stopped * TERMINATED | cut_off * TRUNCATED | self._resetting * (TERMINATED | GAME_GOES_ON | RESET_STEP)
        shared.ends[:] = flags.to_bytes(len(self._ends), "little")
        any_end = stopped | cut_off
        in_detail = self._found.masks or self._info_keys or self._found.fields.images or not self._next_step
        ended = np.flatnonzero(np.logical_or(terminated, truncated)).tolist() if any_end and in_detail else []
        self._observe(shared, observations, info, ended if self._next_step else ())
        if self._next_step:
            self._resetting = any_end
            if any_end:
                rows = ended or slice(None)
                shared.final_observations[rows] = shared.observations[rows]
        for i in ended:
            if self._commands[i] >= STEP:
                self._finish(shared, i, info)
        if not plain:
            cut = (self._commands == LAST_STEP) & (self._ends == 0)
            shared.final_observations[cut], self._ends[cut] = shared.observations[cut], TRUNCATED

    def _finish(self, shared: SharedBatch, i: int, info: Any) -> None:
        last_info = member(info if self._next_step else info.get("final_info", {}), i)
        shared.infos[i] = [number_of(last_info, key) for key in self._info_keys]
        if self._next_step:
            return
        if "final_obs" not in info:
            raise ContractError("its autoreset_mode is SameStep, but an episode ended without info['final_obs']")
        observation = info["final_obs"][i]
        self._final_writers[i](observation)
        if masks := self._found.masks:
            mask = mask_in(observation if self._found.mask_source == "observation" else last_info)
            masks.write(mask, shared.final_observations[i, -masks.size :], True)
