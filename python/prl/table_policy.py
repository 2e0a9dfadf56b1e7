"""The greedy policy of a table that Q-learning or SARSA has learned. env_host/states.py says how rows are numbered."""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import Any, NoReturn

import numpy as np
from numpy.typing import ArrayLike

from prl.errors import Error
from prl.observation_parts import entry_at
from prl.policy import Policy
from prl.policy_file import Floats


def _entry_name(part: dict[str, Any]) -> str:
    return "observation" + "".join(f"[{key!r}]" for key in part["path"])


class TablePolicy(Policy):
    """`table` is Q as [states, actions], and state_index() gives an observation's row in it."""

    def __init__(self, header: dict[str, Any], tensors: dict[str, Floats], env: Any = None) -> None:
        super().__init__(header, tensors, env)
        self.table = tensors["table"]
        built_in = {"path": [], "shape": [], "size": 1, "counts": [len(self.table)], "start": [0]}
        self._parts: list[dict[str, Any]] = header.get("observation_parts", [built_in])
        self._counts: list[int] = []
        self._starts: list[int] = []
        for part in self._parts:
            # Binary entries have no counts.
            self._counts += part["counts"] if "counts" in part else [2] * part["size"]
            self._starts += part["start"] if "counts" in part else [0] * part["size"]
        if math.prod(self._counts) != len(self.table):
            raise ValueError("the observation's parts do not fit the table")

    def state_index(self, observation: Any) -> Any:
        """The row of an observation, or the rows of a batch: a list, or what a vector environment gives."""
        is_list = isinstance(observation, list) and not any(map(np.isscalar, observation))
        if is_list and self._parts[0]["path"]:
            return np.array([self.state_index(member) for member in observation], np.int64)
        try:
            entries = []
            for part in self._parts:
                entry = np.asarray(entry_at(observation, part["path"]))
                batch = entry.shape[: entry.ndim - len(part["shape"])]
                if entry.shape != (*batch, *part["shape"]) or (entry % 1 != 0).any():
                    raise ValueError
                entries.append(entry.reshape(*batch, -1).astype(np.int64))
            digits = np.concatenate(entries, axis=-1) - self._starts
            return np.ravel_multi_index(tuple(np.moveaxis(digits, -1, 0)), self._counts)
        except (LookupError, TypeError, ValueError):
            raise Error(f"{observation!r:.200} is not in the observation space that the table was trained on") from None

    def _heads_and_features(self, observation: Any) -> tuple[Floats, Any]:
        return self.table[self.state_index(observation)], None

    def _own_mask(self, observation: Any) -> Any:
        # A table takes no flattened observation in which a mask could stand.
        return super()._own_mask(observation if isinstance(observation, Mapping) else {})

    def _predict_in_spaces(
        self, observation: Any, action_mask: ArrayLike | None, rng: np.random.Generator | None
    ) -> Any:
        return self._choose(observation, action_mask, rng) + self._env.action_space.start

    def to_torch(self) -> NoReturn:
        raise Error("a table has no network: torch.from_numpy(policy.table) gives its values")

    def export_notes(self, path: str) -> str:
        """A NumPy program that acts with the export at `path`. Whatever comes from the header is written by repr()."""
        masked = self.header.get("masked")
        entries = ", ".join(f"np.ravel({_entry_name(part)})" for part in self._parts)
        first_action = int(self.action_space.offset[0]) if self.action_space else 0
        lines = [
            "# This code loads the file without prl. act() gives the greedy action for one observation.",
            "import numpy as np, safetensors.numpy",
            "",
            f"table = safetensors.numpy.load_file({path!r})['table']  # [states, actions]",
            "",
            "def act(observation, mask):" if masked else "def act(observation):",
            f"    digits = np.concatenate([{entries}]).astype(int) - {self._starts!r}",
            f"    values = table[np.ravel_multi_index(digits, {self._counts!r})]",
        ]
        if masked:
            lines.append("    values = np.where(mask, values, -np.inf)  # `mask` has a 1 for each legal action.")
        lines.append("    return int(values.argmax())" + (f" {first_action:+}" if first_action else ""))
        return "\n".join(lines)
