"""What a command line of `prl train` sets, under prl's own names. The program checks the values."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from prl.errors import Error
from prl.input_file import SETTINGS, load_toml
from prl.sb3_keywords import KEYWORDS

_OWN_NAMES = {one.name: one.same for one in KEYWORDS if one.same not in ("", one.name)}
# Stable-Baselines3's name of each setting that means the same there.
SB3_NAMES = {ours: theirs for theirs, ours in reversed(_OWN_NAMES.items()) if ours not in ("algorithm", "tensorboard")}
_OWN_NAMES["lr"] = "learning_rate"
# CleanRL's names.
_OWN_NAMES |= {
    "env_id": "env",
    "num_envs": "n_envs",
    "num_steps": "n_steps",
    "update_epochs": "epochs",
    "clip_coef": "clip",
    "clip_vloss": "clip_value",
    "anneal_lr": "anneal_learning_rate",
    "norm_adv": "normalise_advantages",
    "start_e": "epsilon_start",
    "end_e": "epsilon_end",
    "target_network_frequency": "target_update_interval",
}


def name_of(word: str) -> str:
    """prl's own name of an option, such as --epochs for --n_epochs=4. Any other word comes back unchanged."""
    if not word.startswith("--"):
        return word
    if word.partition("=")[0] == "--target_entropy":
        return "--total-target-entropy"
    name = word[2:].partition("=")[0].lower().replace("-", "_")
    return "--" + _OWN_NAMES.get(name, name).replace("_", "-")


def typed(words: Sequence[str]) -> dict[str, str]:
    """The last value of each option on the command line."""
    pairs = zip(words, [*words[1:], ""], strict=False)
    return {name_of(word): word.partition("=")[2] or after for word, after in pairs if word.startswith("--")}


def _of_config_file(words: Sequence[str]) -> dict[str, Any]:
    if config := typed(words).get("--config"):
        with suppress(OSError, ValueError):  # the program says what is wrong with the file
            if Path(config).is_fifo():
                raise Error(f"--config {config} is a pipe, and this command reads it more than once: give a file")
            table = load_toml(config, SETTINGS)
            return {name_of(f"--{key}".replace("_", "-")): value for key, value in table.items()}
    return {}


def given(words: Sequence[str]) -> dict[str, str]:
    """The options on the command line together with those of the --config file."""
    return {name: str(value) for name, value in _of_config_file(words).items()} | typed(words)


def environment_keys(words: Sequence[str]) -> set[str]:
    """The keys of all --env-arg, on the command line and in the --config file."""
    of_file = _of_config_file(words).get("--env-arg", [])
    arguments = list(of_file) if isinstance(of_file, list | dict) else [of_file]
    for word, after in zip(words, [*words[1:], ""], strict=False):
        if name_of(word) == "--env-arg":
            arguments.append(word.partition("=")[2] or after)
    return {str(argument).partition("=")[0].strip() for argument in arguments}


def without(words: Sequence[str], *names: str) -> list[str]:
    """The command line without the named options and their values."""
    pairs = zip(["", *words], words, strict=False)
    return [
        word for before, word in pairs if name_of(word) not in names and ("=" in before or name_of(before) not in names)
    ]
