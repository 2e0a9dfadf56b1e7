"""`prl train` and `prl advise` as functions."""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from prl.env_host import caller, pickled
from prl.errors import Error
from prl.program import checked_program, variables
from prl.records import Record, load_record, read_json
from prl.sb3_keywords import ALGORITHMS, KEYWORDS, announced, translated

LONGEST_ARGUMENT = 100_000  # Linux takes 128 KiB


def _plain(value: Any) -> Any:
    """Converts NumPy's scalars and arrays to Python's."""
    return value.tolist() if hasattr(value, "tolist") else value


def _texts(value: Any) -> list[str]:
    value = _plain(value)
    if isinstance(value, list | tuple):
        return [",".join(map(str, value))]
    if isinstance(value, bool):
        return [str(value).lower()]
    if isinstance(value, float) and value.is_integer() and abs(value) <= 1e15:
        return [str(int(value))]  # as in total_timesteps=1e6
    return [] if value is None else [str(value)]


def _from_sb3(options: dict[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Translates values that only Stable-Baselines3 takes, such as policy_kwargs. Returns options and warnings."""
    names = {one.name for one in KEYWORDS}

    def is_theirs(name: str, value: Any) -> bool:
        if name in ("policy_kwargs", "normalize") or (
            name == "target_entropy" and isinstance(value, str) and value == "auto"
        ):
            return True
        if name == "net_arch" and isinstance(value, list | tuple):
            return not value or any(isinstance(part, Mapping) for part in value)
        return name in names and not isinstance(_plain(value), str | int | float | os.PathLike | None)

    theirs = {name: value for name, value in options.items() if is_theirs(name, value)}
    if not theirs:
        return options, []
    algorithm = str(options.get("algorithm") or options.get("algo")).lower()
    discount = {"gamma": options["gamma"]} if "gamma" in options and "normalize" in theirs else {}
    made, warnings = translated(algorithm if algorithm in ALGORITHMS else "ppo", theirs | discount)
    others = {name: value for name, value in options.items() if name not in theirs and value is not None}
    return made | others, warnings


def _literal(value: Any) -> str | None:
    """A text that the workers read back as this value, types included, or None if there is none."""
    from prl.env_host.loading import parse_value  # imports Gymnasium

    for spell in (json.dumps, repr):
        with contextlib.suppress(TypeError, ValueError):
            if len(text := spell(value)) <= LONGEST_ARGUMENT and repr(parse_value(text)) == repr(value):
                return text
    return None


def _arguments(given: Any, folder: str, environment: dict[str, str]) -> list[str]:
    """KEY=VALUE for each environment argument. A value without a literal is pickled, and its text is only a label."""
    if not isinstance(given, Mapping):
        return [] if given is None else [given] if isinstance(given, str) else list(map(str, given))
    if odd := [key for key in given if not isinstance(key, str) or not re.fullmatch(r"[^=\s]+", key)]:
        raise Error(f"env_arg has the key {odd[0]!r}: give the name of a keyword argument")
    texts = {key: _literal(value) for key, value in given.items()}
    if objects := {key: given[key] for key, text in texts.items() if text is None}:
        environment[pickled.ARGUMENTS_VARIABLE] = f"{folder}/arguments.pickle"
        _pickle("env_arg", objects, environment[pickled.ARGUMENTS_VARIABLE])
    return [f"{key}={text or _label(given[key])}" for key, text in texts.items()]


def _label(value: Any) -> str:
    """A label for a pickled value. It is the same in every process, so runs can resume, and fits a command line."""
    try:
        text = json.dumps(value, default=lambda odd: odd.tolist() if hasattr(odd, "tolist") else str(odd))
    except (TypeError, ValueError):
        text = json.dumps(str(value))
    text = re.sub(r" at 0x[0-9a-f]+", "", text)
    return text if len(text) <= LONGEST_ARGUMENT else f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"


def _pickle(what: str, value: Any, path: str) -> None:
    try:
        pickled.write(value, path)
    except Exception as error:  # an object's own __reduce__ may raise anything
        raise Error(
            f"{what} cannot be sent to the workers ({error}): create such things inside the environment"
        ) from None


def _hand_over(environment: Any, path: str) -> str:
    """Pickles the environment's class or factory, and returns the name under which the workers find it."""
    if not callable(environment):
        raise Error(f"env is a {type(environment).__name__}: give a name, a class or a function that makes one")
    _pickle("env", environment, path)
    name = getattr(environment, "__name__", "")
    usable = name.isidentifier() and not name.startswith("__") and name not in vars(pickled)
    return f"py:{pickled.SOURCE}:{name if usable else 'make_env'}"


def _run(command: list[str], options: dict[str, Any], folder: str, output: Any = None) -> None:
    options, warnings = _from_sb3(options)
    environment = variables() | announced(warnings)
    if not isinstance(options.get("env"), str | os.PathLike | None):
        environment[pickled.VARIABLE] = f"{folder}/environment.pickle"
        options["env"] = _hand_over(options["env"], environment[pickled.VARIABLE])
    if ":" in str(options.get("env")):
        environment[caller.VARIABLE] = f"{folder}/caller.pickle"
        caller.write(str(options["env"]), environment[caller.VARIABLE])
    words = [f"--env-arg={text}" for text in _arguments(options.pop("env_arg", None), folder, environment)]
    words += [f"--{name.replace('_', '-')}={text}" for name, value in options.items() for text in _texts(value)]
    said = []
    with subprocess.Popen(
        [checked_program(), *command, *words],
        env=environment,
        stdout=output,
        stderr=subprocess.PIPE,
        text=True,
        errors="replace",
    ) as process:
        assert process.stderr is not None
        try:
            for line in process.stderr:
                if line.startswith("prl: ") and not line.startswith("prl: warning:"):
                    said.append(line.removeprefix("prl: ").strip())
                else:
                    sys.stderr.write(line)
        except KeyboardInterrupt:
            # A notebook interrupts Python alone. Unlike a second SIGINT, SIGTERM lets the run save its work.
            process.send_signal(signal.SIGTERM)
            process.communicate()
            raise
    if process.returncode != 0:
        raise Error("\n".join(said) or f"prl ended with status {process.returncode}", process.returncode)


def train(**options: Any) -> Record:
    """Runs `prl train` and returns its record. Raises Error with the program's message and exit status.

    Keywords are the options, like `steps=100_000`, `hidden=[64, 64]` and `env_arg={"size": 8}`; None leaves one out.
    `env` may be a class or a factory. After Ctrl-C the run writes its files before KeyboardInterrupt is raised.
    """
    with tempfile.TemporaryDirectory() as folder:
        record = options.get("record") or Path(folder, "record.json")
        _run(["train"], {"progress": "none", **options, "record": record}, folder)
        return load_record(record)


def advise(trainer: str | None = None, **options: Any) -> Record:
    """Runs `prl advise` and returns what its --json prints. `trainer` is --for; the keywords are as for `train`."""
    with tempfile.TemporaryDirectory() as folder, open(f"{folder}/advice.json", "wb") as output:
        _run(["advise", "--json"], {"for": trainer, **options}, folder, output)
        return read_json(output.name)
