"""A trained policy in NumPy. It takes the most likely action or samples one, as `prl evaluate` does."""

from __future__ import annotations

import math
import os
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.lib.stride_tricks import sliding_window_view
from numpy.typing import ArrayLike

from prl.action_space import ActionSpace
from prl.errors import Error
from prl.policy_file import Floats, planes_of, read_policy

if TYPE_CHECKING:
    from prl.torch_policy import TorchPolicy

OBSERVATION_BOUND = 10.0
SDE_MEAN_BOUND = 2.0
LOG_STD_BOUNDS = (-20.0, 2.0)  # of SAC
EPSILON = 0.01  # of action values that are sampled


class Policy:
    """`header` is the file's description of the network, and `tensors` are its parameters by name."""

    def __init__(self, header: dict[str, Any], tensors: dict[str, Floats], env: Any = None) -> None:
        self.header, self.tensors = header, tensors
        self.squashed = "action_low" in header
        self.action_counts: list[int] = header.get("action_counts", [])
        low, high = np.array(header.get("action_bounds", [[None] * header["head_size"]] * 2), np.float32)
        self.low: Floats = np.where(np.isnan(low), np.float32(-np.inf), low)
        self.high: Floats = np.where(np.isnan(high), np.float32(np.inf), high)
        size = header["observation_size"]
        self.mean = tensors.get("observation_mean", np.zeros(size, np.float32))
        variance = tensors.get("observation_variance")
        self.scale = None if variance is None else 1 / np.sqrt(np.maximum(variance, 0) + np.float32(1e-8))
        self.action_space = ActionSpace(header) if "action_space" in header else None
        self._env = env
        self._rng = np.random.default_rng()

    def _layer(self, name: str, inputs: Floats) -> Floats:
        return inputs @ self.tensors[f"{name}.weight"].T + self.tensors[f"{name}.bias"]

    def _features(self, images: Floats) -> Floats:
        shape = tuple(self.header["image_shape"])
        if images.shape[-len(shape) :] != shape:
            raise Error(f"the observation has shape {images.shape}, and the policy takes images of shape {shape}")
        x = np.moveaxis(images, -1, -3) if self.header["channels_last"] else images
        x = x.reshape(-1, *planes_of(self.header)) * np.float32(1 / 255)
        for index, (_, kernel, stride) in enumerate(self.header["convolutions"]):
            weight, bias = (self.tensors[f"convolutions.{index}.{part}"] for part in ("weight", "bias"))
            windows = sliding_window_view(x, (kernel, kernel), (2, 3))[:, :, ::stride, ::stride]
            x = np.moveaxis(np.maximum(np.tensordot(windows, weight, ((1, 4, 5), (1, 2, 3))) + bias, 0), -1, 1)
        return x.reshape(*images.shape[: -len(shape)], math.prod(x.shape[1:]))

    def outputs(self, observation: ArrayLike) -> Floats:
        """Logits, or means before any squashing, for flat observations or images. DQN's rank as its values do."""
        return self._layer("head", self._last_hidden(observation))[..., : self.header["head_size"]]

    def _last_hidden(self, observation: ArrayLike) -> Floats:
        x, size = np.asarray(observation, np.float32), self.header["observation_size"]
        if "image_shape" in self.header:
            x = self._features(x)
        elif x.shape[-1:] != (size,):
            raise Error(
                f"the observation has shape {x.shape}, and the policy takes {size} values: see load_policy's env"
            )
        if self.scale is not None:
            x = np.clip((x - self.mean) * self.scale, -OBSERVATION_BOUND, OBSERVATION_BOUND)
        for index in range(len(self.header["hidden"])):
            x = self._layer(f"hidden.{index}", x)
            x = np.tanh(x) if self.header["activation"] == "tanh" else np.maximum(x, 0)
        return x

    def _perturbed(self, outputs: Floats, hidden: Floats, rng: np.random.Generator) -> Any:
        """Outputs whose most likely action is a sample of the policy. A masked one, -inf, stays so."""
        if self.header.get("action_values"):
            explores = rng.random((*outputs.shape[:-1], 1)) < EPSILON
            return np.where(explores & np.isfinite(outputs), rng.random(outputs.shape), outputs)
        if self.header["discrete"]:
            return outputs + rng.gumbel(size=outputs.shape)
        if self.header.get("sde"):
            deviation = np.sqrt(np.square(hidden) @ np.exp(2 * self.tensors["log_std"]) + 1e-6)
        elif self.squashed:
            deviation = np.exp(np.clip(self._layer("head", hidden)[..., outputs.shape[-1] :], *LOG_STD_BOUNDS))
        else:
            deviation = np.exp(self.tensors["log_std"])
        return outputs + deviation * rng.standard_normal(outputs.shape, np.float32)

    def _actions(self, outputs: Floats) -> Any:
        if self.action_counts:
            parts = np.split(outputs, np.cumsum(self.action_counts)[:-1], axis=-1)
            return np.stack([part.argmax(-1) for part in parts], axis=-1)
        if self.header["discrete"]:
            return outputs.argmax(-1)
        if self.squashed:
            outputs = self.low + 0.5 * (np.tanh(outputs) + 1) * (self.high - self.low)
        return np.clip(outputs, self.low, self.high)

    def predict(
        self,
        observation: Any,
        action_mask: ArrayLike | None = None,
        *,
        deterministic: bool = True,
        rng: np.random.Generator | None = None,
    ) -> Any:
        """The action for a flat observation or image, or actions for a batch. Of several agents it acts for one.

        Unless `deterministic`, it samples with `rng`; DQN then takes a random action in 1 % of the steps.
        """
        rng = None if deterministic else rng or self._rng
        if self._env is not None:
            return self._predict_in_spaces(observation, action_mask, rng)
        chosen = self._choose(observation, action_mask, rng)
        return self.action_space.members(chosen) if self.action_space else chosen

    def _choose(self, observation: ArrayLike, action_mask: ArrayLike | None, rng: np.random.Generator | None) -> Any:
        hidden = self._last_hidden(observation)
        outputs = self._layer("head", hidden)[..., : self.header["head_size"]]
        if self.squashed and self.header.get("sde"):
            outputs = np.clip(outputs, -SDE_MEAN_BOUND, SDE_MEAN_BOUND)
        if action_mask is not None:
            if not self.header["discrete"] or not np.any(action_mask, axis=-1).all():
                raise Error("an action mask needs discrete actions, and must allow one of them")
            outputs = np.where(action_mask, outputs, np.float32(-np.inf))
        return self._actions(outputs if rng is None else self._perturbed(outputs, hidden, rng))

    def _predict_in_spaces(
        self, observation: Any, action_mask: ArrayLike | None, rng: np.random.Generator | None
    ) -> Any:
        from gymnasium import spaces

        from prl.env_host.actions import reader_of

        observed, actions = self._env.observation_space, self._env.action_space
        if hasattr(self._env, "possible_agents"):
            observed, actions = (space(self._env.possible_agents[0]) for space in (observed, actions))
            if isinstance(observation, Mapping) and "action_mask" in observation:
                action_mask = observation["action_mask"]
                observed = spaces.Dict({key: part for key, part in observed.items() if key != "action_mask"})
        if "image_shape" not in self.header:
            observation = spaces.flatten(observed, observation)
        chosen = self._choose(np.asarray(observation), action_mask, rng)
        read = reader_of([actions], self.header.get("rescaled_actions", False))
        return read(np.asarray(chosen, np.float32).reshape(1, -1))[0]

    def to_torch(self) -> TorchPolicy:
        """A module from flat observations or images to actions, with the normalisation inside."""
        try:
            from prl.torch_policy import TorchPolicy
        except ModuleNotFoundError as error:
            raise Error(f"to_torch() needs {error.name}: pip install torch") from None
        return TorchPolicy(self)


def load_policy(path: str | os.PathLike[str], env: Any = None) -> Policy:
    """Opens what `--save-policy` wrote. Raises Error.

    With a Gymnasium or PettingZoo `env`, predict() takes one member of its observation space, such as a dictionary, and
    returns one of its action space.
    """
    try:
        return Policy(*read_policy(path), env)
    except (ValueError, KeyError, TypeError):
        raise Error(f"{path} describes no action space: give a file that --save-policy wrote") from None
