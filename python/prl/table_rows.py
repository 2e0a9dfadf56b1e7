"""Finds an observation's row in a saved table, as env_host/states.py does in training."""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from prl.action_space import ActionSpace
from prl.errors import Error
from prl.observation_parts import entry_at


def _entry_name(part: dict[str, Any]) -> str:
    return "observation" + "".join(f"[{key!r}]" for key in part["path"])


class TableRows:
    def __init__(self, header: dict[str, Any]) -> None:
        self._header = header
        built_in = {"path": [], "shape": [], "size": 1, "counts": [header["table_states"]], "start": [0]}
        self._parts: list[dict[str, Any]] = header.get("observation_parts", [built_in])
        self._counts: list[int] = []
        self._starts: list[int] = []
        for part in self._parts:
            # Binary entries have no counts.
            self._counts += part["counts"] if "counts" in part else [2] * part["size"]
            self._starts += part["start"] if "counts" in part else [0] * part["size"]
        if math.prod(self._counts) != header["table_states"]:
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
        except LookupError, TypeError, ValueError:
            raise Error(f"{observation!r:.200} is not in the observation space that the table was trained on") from None

    def export_notes(self, path: str) -> str:
        """A NumPy program that acts with the export at `path`. Whatever comes from the header is written by repr()."""
        masked = self._header.get("masked")
        entries = ", ".join(f"np.ravel({_entry_name(part)})" for part in self._parts)
        first_action = int(ActionSpace(self._header).offset[0]) if "action_space" in self._header else 0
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
