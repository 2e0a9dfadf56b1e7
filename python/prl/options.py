"""What a command line of `prl train` sets, under prl's own names. The program checks the values."""

from __future__ import annotations

import tomllib
from collections.abc import Sequence
from contextlib import suppress

# Stable-Baselines3's name of each setting that means the same there. runner/cli/spelling.cpp accepts them.
SB3_NAMES = {
    "steps": "n_timesteps",
    "epochs": "n_epochs",
    "clip": "clip_range",
    "value_coefficient": "vf_coef",
    "max_gradient_norm": "max_grad_norm",
    "normalise_advantages": "normalize_advantage",
    "normalise_observations": "norm_obs",
    "normalise_rewards": "norm_reward",
    "sde": "use_sde",
    "sde_interval": "sde_sample_freq",
    "replay_capacity": "buffer_size",
    "epsilon_start": "exploration_initial_eps",
    "epsilon_end": "exploration_final_eps",
    "cg_steps": "cg_max_steps",
    "line_search_steps": "line_search_max_iter",
    "line_search_shrink": "line_search_shrinking_factor",
    "hidden": "net_arch",
    "activation": "activation_fn",
    "initial_log_std": "log_std_init",
}
_OWN_NAMES = {theirs: ours for ours, theirs in SB3_NAMES.items()} | {
    "total_timesteps": "steps",
    "n_critic_updates": "epochs",
    "algo": "algorithm",
    "lr": "learning_rate",
}


def name_of(word: str) -> str:
    """--epochs for --n_epochs=4. Any other word comes back unchanged."""
    if not word.startswith("--"):
        return word
    name = word[2:].partition("=")[0].lower().replace("-", "_")
    return "--" + _OWN_NAMES.get(name, name).replace("_", "-")


def typed(words: Sequence[str]) -> dict[str, str]:
    """Each option's last value."""
    pairs = zip(words, [*words[1:], ""], strict=False)
    return {name_of(word): word.partition("=")[2] or after for word, after in pairs if word.startswith("--")}


def given(words: Sequence[str]) -> dict[str, str]:
    """With those of the --config file."""
    options = typed(words)
    if config := options.get("--config"):
        with suppress(OSError, ValueError, RecursionError), open(config, "rb") as file:
            # The parser takes quadratic time over a key of very many parts.
            content = file.read(1 << 20)
            if content.count(b".") < 2000:
                table = tomllib.loads(content.decode("utf-8-sig"))
                return {name_of(f"--{key}"): str(value) for key, value in table.items()} | options
    return options


def without(words: Sequence[str], *names: str) -> list[str]:
    """Without these options and their values."""
    pairs = zip(["", *words], words, strict=False)
    return [
        word for before, word in pairs if name_of(word) not in names and ("=" in before or name_of(before) not in names)
    ]
