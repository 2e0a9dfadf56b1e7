"""The lines of Python that set another trainer up for prl's configuration. Users' text appears only as literals."""

from __future__ import annotations

import keyword
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from prl.env_host.loading import keywords_of
from prl.env_host.pickled import SOURCE as PICKLED
from prl.options import SB3_NAMES
from prl.records import Record

_SB3_KEYWORDS = {
    **{name: name for name in ("learning_rate", "gamma", "gae_lambda", "tau", "learning_starts")},
    **{name: theirs for name, theirs in SB3_NAMES.items() if not theirs.startswith("norm_")},
    "entropy_coefficient": "ent_coef",
    "n_step": "n_steps",
}
_OF_THE_POLICY = ("net_arch", "activation_fn", "log_std_init", "ortho_init")


@dataclass(frozen=True)
class Setup:
    """One way to run the other trainer."""

    environments: int
    steps: int  # of a round
    minibatch: int
    subprocesses: bool
    threads: int


def _is_name(text: str) -> bool:
    return all(part.isidentifier() and not keyword.iskeyword(part) for part in text.split("."))


def _callable(source: str) -> tuple[list[str], str]:
    """Imports and an expression for FILE_OR_MODULE:CALLABLE, found as prl.env_host.loading finds it."""
    place, _, name = source.rpartition(":")
    imports: list[str] = []
    if place == PICKLED:
        return imports, name
    if place.endswith(".py") or "/" in place:
        path = Path(place).expanduser().absolute()
        root, place = path.parent, path.stem
        while (root / "__init__.py").is_file() and root.name.isidentifier():
            root, place = root.parent, f"{root.name}.{place}"
        if root != Path.cwd():
            imports = ["import sys", f"sys.path.insert(0, {str(root)!r})"]
        if not _is_name(place) or "." in path.stem:
            return [
                *imports,
                "import runpy",
                f"{name.partition('.')[0]} = runpy.run_path({str(path)!r})[{name.partition('.')[0]!r}]",
            ], name
    return [*imports, f"from {place} import {name.partition('.')[0]}"], name


def _source(value: Any) -> str:
    return f"float('{value}')" if isinstance(value, float) and value - value != 0 else repr(value)


def factory(configuration: Record, flatten: bool = False) -> tuple[list[str], str]:
    """Imports, and an expression that makes one environment."""
    kind, _, source = configuration["environment"].partition(":")
    imports, function = ([], "gymnasium.make") if kind == "gym" else _callable(source)
    arguments = [repr(source)] * (kind == "gym") + [
        f"{key}={_source(value)}" if _is_name(key) and "." not in key else f"**{{{key!r}: {_source(value)}}}"
        for key, value in keywords_of(configuration["environment_arguments"]).items()
    ]
    made = f"{function}({', '.join(arguments)})"
    if limit := configuration["max_episode_steps"]:
        made = f"gymnasium.wrappers.TimeLimit({made}, {limit})"
    if flatten:
        made = f"gymnasium.wrappers.FlattenObservation({made})"
    return ["import gymnasium"] * ("gymnasium." in made) + imports, made


def gymnasium_snippet(configuration: Record, observations: str, setup: Setup) -> str:
    imports, made = factory(configuration, observations not in ("Box", "image"))
    vector = "AsyncVectorEnv({}, context='fork')" if setup.subprocesses else "SyncVectorEnv({})"
    sizes = f"{setup.environments}, {setup.steps // setup.environments}, {setup.minibatch}"
    lines = [
        *dict.fromkeys(["import gymnasium", "import torch", *imports]),
        f"torch.set_num_threads({setup.threads})",
        f"num_envs, num_steps, minibatch_size = {sizes}",
        "envs = gymnasium.vector." + vector.format(f"[lambda: {made}] * num_envs"),
    ]
    return "\n".join(lines)


def sb3_keywords(configuration: Record, defaults: Record) -> tuple[dict[str, str], list[str]]:
    """As source, where they differ from the library's defaults; and the settings that it does not have."""
    settings = configuration["hyperparameters"]
    left = {name: value for name, value in settings.items() if value != defaults["hyperparameters"][name]}
    keywords = {_SB3_KEYWORDS[name]: repr(left.pop(name)) for name in list(left) if name in _SB3_KEYWORDS}
    for name in ("learning_rate", "clip"):
        if left.pop(f"anneal_{name}", False):
            keywords[_SB3_KEYWORDS[name]] = f"lambda left: {settings[name]!r} * left"
    if "activation_fn" in keywords:
        keywords["activation_fn"] = {"relu": "torch.nn.ReLU", "tanh": "torch.nn.Tanh"}[settings["activation"]]
    if "gae_lambda" in settings and left.pop("uniform_initialisation", False):
        keywords["ortho_init"] = "False"
    if left.pop("optimiser", None):
        keywords["use_rms_prop"] = "False"
    if left.keys() & {"temperature", "learn_temperature"}:
        start = settings["temperature"]
        keywords["ent_coef"] = repr(f"auto_{start}" if settings["learn_temperature"] else start)
    if left.keys() & {"target_interval", "train_every"}:
        keywords["target_update_interval"] = str(max(1, settings["target_interval"] * settings["train_every"]))
    if left.pop("epsilon_steps", None):
        keywords["exploration_fraction"] = f"{settings['epsilon_steps'] / configuration['steps']:.3g}"
    elsewhere = "minibatch batch train_every updates_per_step target_interval temperature learn_temperature"
    elsewhere += " normalise_observations normalise_rewards backpropagation"
    return keywords, [name for name in left if name not in elsewhere.split()]


def sb3_snippet(configuration: Record, keywords: dict[str, str], observations: str, setup: Setup) -> str:
    """Up to the model. Its `learn` is left to the caller."""
    algorithm, settings = configuration["algorithm"].upper(), configuration["hyperparameters"]
    imports, made = factory(configuration, observations == "Tuple")
    each = setup.steps // setup.environments
    sizes = {"n_steps": each}
    if "batch" in settings:
        updates = setup.steps * settings.get("updates_per_step", 1) / settings.get("train_every", 1)
        sizes = {"train_freq": each, "gradient_steps": max(1, round(updates))}
    sizes |= {"batch_size": setup.minibatch} if setup.minibatch else {}
    of_policy = [f"{name}={keywords[name]}" for name in _OF_THE_POLICY if name in keywords]
    arguments = [f"{name}={value}" for name, value in {**sizes, **keywords}.items() if name not in _OF_THE_POLICY]
    arguments += [f"policy_kwargs=dict({', '.join(of_policy)})"] * bool(of_policy)
    normalised = settings["normalise_observations"], settings["normalise_rewards"]
    classes = ["SubprocVecEnv"] * setup.subprocesses + ["VecNormalize"] * any(normalised)
    vector = ", vec_env_cls=SubprocVecEnv, vec_env_kwargs={'start_method': 'fork'}" * setup.subprocesses
    policy = {"image": "CnnPolicy", "Dict": "MultiInputPolicy"}.get(observations, "MlpPolicy")
    lines = [
        "import torch",
        f"from stable_baselines3 import {algorithm}",
        "from stable_baselines3.common.env_util import make_vec_env",
        *[f"from stable_baselines3.common.vec_env import {', '.join(classes)}"] * bool(classes),
        *imports,
        f"torch.set_num_threads({setup.threads})",
        f"env = make_vec_env(lambda: {made}, n_envs={setup.environments}{vector})",
        *[f"env = VecNormalize(env, norm_obs={normalised[0]}, norm_reward={normalised[1]})"] * any(normalised),
        f"model = {algorithm}({policy!r}, env, {', '.join(arguments)}, device='cpu')",
    ]
    return "\n".join(lines)
