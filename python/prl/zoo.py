"""Reads a hyperparameter file of RL Baselines3 Zoo as options of `prl train`, without evaluating its text."""

from __future__ import annotations

import ast
import re
import sys
from collections.abc import Sequence
from itertools import chain
from pathlib import Path
from typing import Any

import yaml

from prl.errors import MEASURE_OWN_TRAINER, Error
from prl.input_file import SETTINGS, LimitError, read_bytes, within
from prl.options import environment_keys, given, name_of, without
from prl.sb3_keywords import ALGORITHMS, KEYWORDS, keywords_of, translated
from prl.zoo_task import TASK_KEYS, environment_arguments, is_atari, saved_environment

_NAMING = "name the factory after its entry, such as CartPole for CartPole-v1, or give a file with that entry alone"
_MOST_VALUES = 1_000_000
_VARIANTS = {
    "ppo_lstm": "ppo",
    "recurrent_ppo": "ppo",
    "recurrentppo": "ppo",
    "maskable_ppo": "ppo",
    "maskableppo": "ppo",
}
# The zoo's other algorithms, each with the closest one of prl.
_NOT_IN_PRL = {"ars": "ppo", "crossq": "sac", "ddpg": "sac", "her": "sac", "qrdqn": "dqn", "td3": "sac", "tqc": "sac"}


class _Loader(yaml.SafeLoader):  # type: ignore[misc]
    """Also reads the tags in the files that the zoo saves with an agent, as plain data."""


_Loader.add_constructor("tag:yaml.org,2002:python/tuple", lambda loader, node: tuple(loader.construct_sequence(node)))
_Loader.add_multi_constructor("tag:yaml.org,2002:python/name:", lambda _loader, name, _node: name)
_Loader.add_constructor(
    "tag:yaml.org,2002:python/object/apply:collections.OrderedDict",
    lambda loader, node: dict(*loader.construct_sequence(node, deep=True)),
)


def _literal(node: ast.expr) -> Any:
    """The value of an expression of dictionaries, lists and constants. Anything else, such as nn.ReLU, stays text."""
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


def _parsed(key: Any, value: Any) -> Any:
    if key not in ("policy_kwargs", "normalize") or not isinstance(value, str):
        return value
    try:
        return _literal(ast.parse(value.strip(), mode="eval").body)
    except SyntaxError, ValueError, RecursionError, MemoryError:
        raise Error(f"{key} is no Python dictionary: {value[:60]!r}") from None


def _check_nodes(path: Path, root: yaml.Node) -> None:
    """Counts each alias as what it stands for, since a few lines of aliases can stand for billions of values."""
    level = [root]
    count = 0
    for _ in range(SETTINGS.depth + 1):
        members: list[yaml.Node] = []
        for node in level:
            if isinstance(node, yaml.MappingNode):
                members += chain.from_iterable(node.value)
            elif isinstance(node, yaml.SequenceNode):
                members += node.value
            if count + len(members) > _MOST_VALUES:
                raise LimitError(f"{path} has more than {_MOST_VALUES:,} values with its aliases: give a smaller file")
        count += len(members)
        level = members
    if any(isinstance(node, yaml.CollectionNode) for node in level):
        raise SETTINGS.too_deep(path)


def _load(path: Path) -> Any:
    loader = _Loader(read_bytes(path, SETTINGS))
    with within(path, SETTINGS):
        root = loader.get_single_node()
        if root is None:
            return None
        _check_nodes(path, root)
        return loader.construct_document(root)


def _read(path: Path) -> dict[Any, Any]:
    try:
        entries = _load(path)
    except OSError as error:
        raise Error(error.strerror or str(error)) from None
    except (yaml.YAMLError, ValueError, TypeError) as error:
        raise Error(f"it is not plain YAML: {' '.join(str(error).split())}") from None
    if not isinstance(entries, dict):
        raise Error("it has no entries: write an environment's name, and its settings below it")
    return entries


def _saved_arguments(path: Path) -> dict[Any, Any]:
    """The args.yml that the zoo saves beside an agent's config.yml."""
    file = path.with_name("args.yml")
    if path.stem != "config" or not file.exists():
        return {}
    try:
        return _read(file)
    except LimitError:
        raise
    except Error as error:
        raise Error(f"{file}: {error}") from None


def _saved_entry(entry: dict[Any, Any], arguments: dict[Any, Any]) -> dict[Any, Any]:
    """A saved agent's settings, with those that the zoo's command line overrode."""
    if arguments.get("trained_agent"):
        raise Error("args.yml continues a trained_agent, which prl cannot load: remove that key to train anew")
    # The zoo writes -1 for what was not given.
    for key, least in (("n_timesteps", 1), ("seed", 0)):
        if isinstance(arguments.get(key), int | float) and arguments[key] >= least:
            entry[key] = arguments[key]
    if arguments.get("env_kwargs"):
        entry["env_kwargs"] = arguments["env_kwargs"]
    return entry


def _entry(path: Path, entries: dict[Any, Any], environment: str) -> dict[Any, Any]:
    # An entry serves every version of its environment, as in preset zoo.
    name = environment.rpartition(":")[2].lower()
    unversioned = {str(key).lower().rpartition("-v")[0]: key for key in entries}
    wanted = [*(key for key in entries if str(key).lower() == name), unversioned.get(name.rpartition("-v")[0] or name)]
    atari = is_atari(environment)
    # A factory may have another name than its entry.
    if environment.startswith("py:") and len(entries) == 1:
        wanted += entries
    for key in [*wanted, "atari" if atari else "default"]:
        if isinstance(entries.get(key), dict):
            print(f"{path}: using the entry {key}", file=sys.stderr)
            if key == "default" and environment.startswith("py:") and len(entries) > 1:
                print(f"{path}: for another entry, {_NAMING}", file=sys.stderr)
            return dict(entries[key])
    if environment.startswith("py:"):
        raise Error(f"it has no entry for {environment}, and no default: {_NAMING}")
    raise Error(f"it has no entry for {environment}, and no {'atari' if atari else 'default'}: give --env, or add one")


def _named_algorithm(path: Path) -> str | None:
    """The algorithm named by the file's name, or by the args.yml that the zoo saves beside a config.yml."""
    name = str(_saved_arguments(path).get("algo", path.stem))
    words = "_".join(["", *re.findall("[a-z0-9]+", name.lower()), ""])
    return next((one for one in (*_NOT_IN_PRL, *_VARIANTS, *ALGORITHMS) if f"_{one}_" in words), None)


def _algorithm(path: Path, entry: dict[Any, Any], asked: str | None) -> str:
    remedy = f"give --algorithm {', '.join(ALGORITHMS)}"
    name = _named_algorithm(path) if asked is None else asked.lower().replace("-", "_")
    if name is None:
        of_others = {one.name for one in KEYWORDS} - keywords_of("ppo").keys()
        if foreign := sorted(of_others & entry.keys()):
            raise Error(f"its name gives no algorithm, and PPO has no {foreign[0]}: {remedy}")
        print(f"prl: warning: {path}: its name gives no algorithm, so prl takes ppo; else {remedy}", file=sys.stderr)
        return "ppo"
    if name in _NOT_IN_PRL:
        raise Error(
            f"it is for {name}, which prl does not have: to try its settings with the closest algorithm, give "
            f"--algorithm {_NOT_IN_PRL[name]}, or {MEASURE_OWN_TRAINER}"
        )
    if name not in (*_VARIANTS, *ALGORITHMS):
        raise Error(f"the zoo has no {name}: {remedy}")
    if ("lstm" in name or "recurrent" in name) and "Lstm" not in (policy := str(entry.get("policy", "MlpPolicy"))):
        entry["policy"] = policy.replace("Policy", "LstmPolicy")
    return _VARIANTS.get(name, name)


def _settings(path: Path, own: dict[str, str]) -> tuple[str, dict[Any, Any]]:
    """The environment, and the file's settings for it."""
    entries = _read(path)
    # The config.yml of a trained agent is one entry.
    if "n_timesteps" in entries:
        arguments = _saved_arguments(path)
        environment = own.get("--env") or saved_environment(arguments)
        entry = _saved_entry(entries, arguments)
    else:
        environment = own.get("--env", "Pendulum-v1")
        entry = _entry(path, entries, environment)
    # Before version 1.0 of Stable-Baselines3, this key gave train_freq in episodes, and was -1 otherwise.
    episodes = entry.pop("n_episodes_rollout", None)
    if episodes not in (None, -1):
        entry["train_freq"] = [episodes, "episode"]
    return environment, {key: _parsed(key, value) for key, value in entry.items()}


def expanded(words: Sequence[str]) -> list[str]:
    """The command line with the file's options in place of --zoo FILE. Other options override them. Raises Error."""
    path = Path(given(words)["--zoo"])
    if path.name == "args.yml":
        path = path.with_name("config.yml")
    try:
        return _expanded(path, without(words, "--zoo"))
    except LimitError:
        raise
    except Error as error:
        raise Error(f"--zoo {path}: {error}") from None


def _expanded(path: Path, words: list[str]) -> list[str]:
    own = given(words)
    if own.get("--preset", "").lower() == "cleanrl":
        raise Error("its keys are Stable-Baselines3's, and some mean another thing to CleanRL: omit --preset cleanrl")
    environment, entry = _settings(path, own)
    algorithm = _algorithm(path, entry, own.get("--algorithm"))
    atari = environment.upper().startswith("ALE/")
    arguments = environment_arguments(entry, environment)
    if arguments and ":" not in environment and not atari:
        environment = f"gym:{environment}"  # the built-in tasks take neither arguments nor wrappers
    beside = {name[2:].replace("-", "_"): value for name, value in own.items()} | {"env": environment}
    if arguments:
        beside["env_arg"] = str(arguments)
    settings = {key: value for key, value in entry.items() if key not in TASK_KEYS}
    made = translated(algorithm, settings, beside, has_cnn=atari)
    for one in KEYWORDS:
        # A constant that overrides a schedule is constant.
        if one.schedule and name_of(f"--{one.same}") in own:
            made.pop(one.schedule, None)
    if "--hidden" in own:
        made = {name: text for name, text in made.items() if not name.endswith(("hidden", "trunk"))}
    if "--network" in own:
        of_layers = ("hidden", "trunk", "activation", "ortho_init")
        made = {name: text for name, text in made.items() if not name.endswith(of_layers)}
    if "--rounds" in own:
        made.pop("steps", None)
    has_cnn = (atari or made.get("policy", "").startswith("Cnn")) and algorithm in ("ppo", "a2c", "dqn")
    made = {"algorithm": algorithm, "preset": "sb3-atari" if has_cnn else "sb3-defaults", "n_envs": "1"} | made
    if "--algorithm" not in own and "maskable" in (_named_algorithm(path) or ""):
        made["algorithm"] = "maskable-ppo"  # so that a missing mask is reported
    options = {f"--{name.replace('_', '-')}": text for name, text in made.items()}
    added = [word for pair in options.items() if pair[0] not in own for word in pair]
    overridden = environment_keys(words)
    for key, text in arguments.items():
        if key not in overridden:
            added += ["--env-arg", f"{key}={text}"]
    return [*added, "--env", environment, *without(words, "--env")]
