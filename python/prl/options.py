"""What a command line of `prl train` sets, under prl's own names. The program checks the values."""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from contextlib import suppress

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


def given(words: Sequence[str]) -> dict[str, str]:
    """The options on the command line together with those of the --config file."""
    options = typed(words)
    if config := options.get("--config"):
        with suppress(OSError, ValueError, RecursionError), open(config, "rb") as file:
            # The parser takes quadratic time over a key of very many parts.
            content = file.read(1 << 20)
            if content.count(b".") < 2000:
                table = tomllib.loads(content.decode("utf-8-sig"))
                return {name_of(f"--{key}".replace("_", "-")): str(value) for key, value in table.items()} | options
    return options


def without(words: Sequence[str], *names: str) -> list[str]:
    """The command line without the named options and their values."""
    pairs = zip(["", *words], words, strict=False)
    return [
        word for before, word in pairs if name_of(word) not in names and ("=" in before or name_of(before) not in names)
    ]
