"""Reads a hyperparameter file of RL Baselines3 Zoo as options of `prl train`. None of its text is evaluated."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

import yaml

from prl.errors import Error
from prl.options import given, name_of, without

_COMMON = "n_timesteps n_envs learning_rate gamma net_arch activation_fn ortho_init norm_obs norm_reward"
_GAUSSIAN = "use_sde sde_sample_freq log_std_init"
_REPLAY = "batch_size buffer_size learning_starts train_freq gradient_steps"
_ACTOR_CRITIC = f"{_COMMON} {_GAUSSIAN} n_steps gae_lambda"
_KEYS = {
    "ppo": f"{_ACTOR_CRITIC} ent_coef vf_coef max_grad_norm batch_size n_epochs clip_range normalize_advantage",
    "a2c": f"{_ACTOR_CRITIC} ent_coef vf_coef max_grad_norm use_rms_prop",
    "trpo": f"{_ACTOR_CRITIC} batch_size n_critic_updates target_kl cg_max_steps cg_damping normalize_advantage "
    "line_search_max_iter line_search_shrinking_factor",
    "dqn": f"{_COMMON} {_REPLAY} n_steps max_grad_norm target_update_interval exploration_fraction "
    "exploration_initial_eps exploration_final_eps",
    "sac": f"{_COMMON} {_GAUSSIAN} {_REPLAY} tau ent_coef",
}
# What prl does anyway, as text.
_IMPLIED = {
    "policy": "MlpPolicy CnnPolicy MultiInputPolicy",
    "normalize_advantage": "False",
    "optimize_memory_usage": "False",
    "sub_sampling_factor": "1",
    "target_kl": "None",
    "clip_range_vf": "None",
}
_ATARI = {"frame_stack": 4, "env_wrapper": ["stable_baselines3.common.atari_wrappers.AtariWrapper"]}
_ANNEALED = {"learning_rate": ("ppo", "a2c"), "clip_range": ("ppo",)}
_NUMBER = r"[-+]?(\d[\d_]*\.?\d*|\.\d+)([eE][-+]?\d+)?"


def _literal(node: ast.expr) -> Any:
    """Dictionaries, lists and constants. Anything else, such as nn.ReLU, stays text."""
    match node:
        case ast.Call(func=ast.Name(id="dict"), args=[], keywords=keywords):
            return {str(keyword.arg): _literal(keyword.value) for keyword in keywords}
        case ast.Dict(keys=keys, values=values):
            return {str(key and _literal(key)): _literal(value) for key, value in zip(keys, values, strict=True)}
        case ast.List(elts=items) | ast.Tuple(elts=items):
            return [_literal(item) for item in items]
        case ast.Constant(value=value):
            return value
    return ast.unparse(node)


def _flat(entry: dict[Any, Any]) -> Iterator[tuple[str, Any]]:
    for key, written in entry.items():
        value = written
        if key in ("policy_kwargs", "normalize") and isinstance(value, str):
            try:
                value = _literal(ast.parse(value.strip(), mode="eval").body)
            except (SyntaxError, ValueError, RecursionError):
                raise Error(f"{key} is no Python dictionary: {written[:60]!r}") from None
        if key == "normalize" and isinstance(value, bool):
            value = {"norm_obs": value, "norm_reward": value}
        elif key == "normalize" and isinstance(value, dict):
            value = {"norm_obs": True, "norm_reward": True, **value}
        yield from (
            value.items() if key in ("policy_kwargs", "normalize") and isinstance(value, dict) else [(key, value)]
        )


def _text(key: str, value: Any) -> str | None:
    """The option's value, or None if it has none that means the same."""
    if key == "net_arch":
        parts = list(value.values()) if isinstance(value, dict) else [value]
        widths = parts[0] if parts and isinstance(parts[0], list) and parts.count(parts[0]) == len(parts) else []
        return ",".join(map(str, widths)) if widths and all(isinstance(width, int) for width in widths) else None
    if key == "train_freq" and isinstance(value, list) and value[1:] == ["step"]:
        value = value[0]
    if isinstance(value, list | dict):
        return None
    text = str(value).lower()
    if key == "activation_fn":
        return name if (name := text.rpartition(".")[2]) in ("relu", "tanh") else None
    if key == "sde_sample_freq" and text == "-1":
        return "0"
    if re.fullmatch(_NUMBER, text):
        return str(int(float(text))) if float(text).is_integer() else text
    return text if re.fullmatch(f"true|false|auto(_{_NUMBER})?", text) else None


def _options(algorithm: str, key: str, value: Any) -> dict[str, str] | None:
    if key not in _KEYS[algorithm].split():
        return {} if isinstance(value, str | int | None) and str(value) in _IMPLIED.get(key, "").split() else None
    if key == "ortho_init":
        return {"--uniform-initialisation": str(not value).lower()}
    if key == "use_rms_prop":
        return {"--optimiser": "rmsprop" if value else "adam"}
    name, schedule = name_of(f"--{key}"), {}
    if algorithm in _ANNEALED.get(key, ()) and isinstance(value, str) and value.startswith("lin_"):
        value, schedule = value.removeprefix("lin_"), {f"--anneal-{name[2:]}": "true"}
    return None if (text := _text(key, value)) is None else {name: text, **schedule}


def _entry(path: Path, environment: str) -> dict[Any, Any]:
    try:
        entries = yaml.safe_load(path.read_bytes())
    except OSError as error:
        raise Error(error.strerror or str(error)) from None
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        raise Error(f"it is not plain YAML: {' '.join(str(error).split())}") from None
    if not isinstance(entries, dict):
        raise Error("it has no entries: write an environment's name, and its settings below it")
    # An entry serves every version of its environment, as in preset zoo.
    name = environment.rpartition(":")[2].lower()
    unversioned = {str(key).lower().rpartition("-v")[0]: key for key in entries}
    wanted = [*(key for key in entries if str(key).lower() == name), unversioned.get(name.rpartition("-v")[0] or name)]
    for key in [*wanted, "atari" if name.startswith("ale/") else "default"]:
        if isinstance(entries.get(key), dict):
            print(f"{path}: using the entry {key}", file=sys.stderr)
            return dict(entries[key])
    raise Error(f"it has no entry for {environment}, and no default: give --env, or add one")


def expanded(words: Sequence[str]) -> list[str]:
    """With the file's options in the place of --zoo FILE. Other options override them. Raises Error."""
    own = given(words)
    path, words = Path(own["--zoo"]), without(words, "--zoo")
    algorithm = own.get("--algorithm", path.stem if path.stem in _KEYS else "ppo").lower()
    environment = own.get("--env", "Pendulum-v1")
    atari = environment.upper().startswith("ALE/")
    options = {"--algorithm": algorithm, "--preset": "atari" if atari else "sb3-defaults", "--n-envs": "1"}
    # Stable-Baselines3's defaults that the preset cannot hold, since they scale with other settings.
    options |= {"dqn": {"--exploration-fraction": "0.1"}, "trpo": {"--n-steps": "2048"}}.get(algorithm, {})
    try:
        if algorithm not in _KEYS:
            raise Error(f"the zoo has no {algorithm}: give --algorithm {', '.join(_KEYS)}")
        for key, value in _flat(_entry(path, environment)):
            made = {} if atari and _ATARI.get(key) == value else _options(algorithm, key, value)
            if made is None:
                shown = "" if isinstance(value, list | dict) else f" {value!r:.60}"
                print(f"prl: warning: {path}: {key}{shown} cannot be expressed, and is left out", file=sys.stderr)
            options |= made or {}
    except Error as error:
        raise Error(f"--zoo {path}: {error}") from None
    if "--rounds" in own:
        options.pop("--steps", None)
    return [*(word for pair in options.items() if pair[0] not in own for word in pair), *words]
