"""The lines of Python that set another trainer up for prl's configuration. Users' text appears only as literals."""

from __future__ import annotations

import keyword
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from prl.env_host.loading import keywords_of
from prl.env_host.pickled import SOURCE as PICKLED
from prl.env_host.wrappers import ENV_WRAPPER, FRAME_STACK
from prl.records import Record
from prl.sb3_keywords import KEYWORDS
from prl.sb3_keywords import keywords_of as sb3_keywords_of

_OF_THE_POLICY = tuple(dict.fromkeys(one.name for one in KEYWORDS if one.part == "policy"))
# For each of prl's settings that a keyword `sets`, a function that gives the keyword's source code.
_SOURCES: dict[str, Callable[[Record], str]] = {
    "hidden": lambda s: repr(_net_arch(s)),
    "activation": lambda s: {"relu": "torch.nn.ReLU", "tanh": "torch.nn.Tanh"}[s["activation"]],
    "sde_interval": lambda s: repr(s["sde_interval"] or -1),
    "uniform_initialisation": lambda s: repr(not s["uniform_initialisation"]),
    "optimiser": lambda s: repr(s["optimiser"] == "rmsprop"),
    "temperature": lambda s: repr(f"auto_{s['temperature']}" if s["learn_temperature"] else s["temperature"]),
    "target_entropy": lambda s: f"{s['target_entropy']!r} * env.action_space.low.size",
    "target_interval": lambda s: repr(
        max(1, round(s["target_interval"] * s["train_every"] / s.get("polyak_steps", 1)))
    ),
    "epsilon_steps": lambda s: f"{max(1, s['epsilon_steps']) / s['steps']:.6g}",
}
_OF_THE_SET_UP = ("minibatch", "batch", "train_every", "updates_per_step", "polyak_steps")


@dataclass(frozen=True)
class Setup:
    """One way to run the other trainer."""

    environments: int
    steps: int  # steps per round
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
    keywords = keywords_of(configuration["environment_arguments"])
    wrappers = [keywords.pop(key, None) for key in (ENV_WRAPPER, FRAME_STACK)]
    arguments = [repr(source)] * (kind == "gym") + [
        f"{key}={_source(value)}" if _is_name(key) and "." not in key else f"**{{{key!r}: {_source(value)}}}"
        for key, value in keywords.items()
    ]
    made = f"{function}({', '.join(arguments)})"
    if any(wrappers):
        imports.append("from prl.env_host.wrappers import wrapped")
        made = f"wrapped({made}, env_wrapper={wrappers[0]!r}, frame_stack={wrappers[1]!r})"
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


def _net_arch(settings: Record) -> Any:
    policy, value = (settings["hidden"] + settings.get(name, []) for name in ("policy_hidden", "value_hidden"))
    return (
        policy
        if policy == value or "n_step" in settings
        else {"pi": policy, "qf" if "tau" in settings else "vf": value}
    )


def sb3_keywords(configuration: Record, defaults: Record) -> tuple[dict[str, str], list[str]]:
    """The source code of the keywords that differ from the library's defaults, and the settings that it lacks."""
    settings = configuration["hyperparameters"]
    left = [name for name, value in settings.items() if value != defaults["hyperparameters"][name]]
    # These keywords count in other units, so they change with further settings and with the length of the run.
    changed = {*left, "epsilon_steps", *["temperature"] * ("learn_temperature" in left)}
    changed.update(["target_interval"] * ("train_every" in left or "polyak_steps" in left))
    changed.update(["hidden"] * bool(changed & {"policy_hidden", "value_hidden"}))
    keywords, expressed = {}, {"policy_hidden", "value_hidden", "learn_temperature", "backpropagation", *_OF_THE_SET_UP}
    for one in sb3_keywords_of(configuration["algorithm"]).values():
        name = one.same or one.sets
        if name not in settings or name in _OF_THE_SET_UP or one.part == "run":
            continue
        expressed |= {name, one.schedule}
        if settings.get(one.schedule):
            keywords[one.name] = f"lambda left: {settings[name]!r} * left"
        elif name in changed and one.part != "normalize":
            source = _SOURCES.get(name)
            keywords[one.name] = (
                source(settings | {"steps": configuration["steps"]}) if source else repr(settings[name])
            )
    return keywords, [name for name in left if name not in expressed]


def sb3_snippet(configuration: Record, keywords: dict[str, str], observations: str, setup: Setup) -> str:
    """The source code that builds the model. Calling its `learn` is left to the caller."""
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
        *[f"env = VecNormalize(env, norm_obs={normalised[0]}, norm_reward={normalised[1]}, gamma={settings['gamma']})"]
        * any(normalised),
        f"model = {algorithm}({policy!r}, env, {', '.join(arguments)}, device='cpu')",
    ]
    return "\n".join(lines)
