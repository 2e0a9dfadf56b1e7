"""A VecEnv of Stable-Baselines3 with the interface of Gymnasium's VectorEnv."""

from __future__ import annotations

from typing import Any

import numpy as np


def is_vec_env(environment: Any) -> bool:
    return any(kind.__name__ == "VecEnv" for kind in type(environment).__mro__)


class VecEnvAdapter:
    autoreset_mode = "SameStep"

    def __init__(self, vec_env: Any) -> None:
        self.venv, self.unwrapped, self.num_envs = vec_env, self, vec_env.num_envs
        self.single_observation_space, self.single_action_space = vec_env.observation_space, vec_env.action_space
        self.close = vec_env.close

    def members_have(self, name: str) -> bool:
        return bool(self.venv.unwrapped.has_attr(name)) if hasattr(self.venv, "has_attr") else False

    def call(self, name: str) -> Any:
        return self.venv.env_method(name)

    def set_attr(self, name: str, value: Any) -> None:
        self.venv.unwrapped.set_attr(name, value)

    def reset(self, *, seed: int) -> tuple[Any, Any]:
        self.venv.seed(seed)
        return self.venv.reset(), list(self.venv.unwrapped.reset_infos)

    def step(self, actions: Any) -> tuple[Any, Any, Any, Any, Any]:
        observations, rewards, dones, given = self.venv.step(actions)
        infos, truncated = list(given), np.zeros(self.num_envs, bool)
        for i in np.flatnonzero(dones):
            last = infos[i]
            truncated[i] = last.get("TimeLimit.truncated", False)
            final = {"final_obs": last["terminal_observation"]} if "terminal_observation" in last else {}
            infos[i] = {**self.venv.unwrapped.reset_infos[i], **final, "final_info": last}
        return observations, rewards, np.logical_and(dones, ~truncated), truncated, infos
