"""`prl train` and `prl advise` as functions."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from prl.env_host import pickled
from prl.errors import Error
from prl.program import checked_program, variables
from prl.records import Record, load_record, read_json


def _plain(value: Any) -> Any:
    """NumPy's scalars and arrays as Python's."""
    return value.tolist() if hasattr(value, "tolist") else value


def _texts(value: Any) -> list[str]:
    value = _plain(value)
    if isinstance(value, Mapping):
        return [
            f"{key}={json.dumps(part, default=lambda odd: getattr(odd, 'tolist', odd.__str__)())}"
            for key, part in value.items()
        ]
    if isinstance(value, list | tuple):
        return [",".join(map(str, value))]
    if isinstance(value, bool):
        return [str(value).lower()]
    return [] if value is None else [str(value)]


def _hand_over(environment: Any, path: str) -> str:
    """The name under which the workers' interpreters find the object."""
    if not callable(environment):
        raise Error(f"env is a {type(environment).__name__}: give a name, a class or a function that makes one")
    try:
        pickled.write(environment, path)
    except Exception as error:  # an object's own __reduce__ may raise anything
        raise Error(f"env cannot be sent to the workers ({error}): create such things inside it") from None
    name = getattr(environment, "__name__", "")
    usable = name.isidentifier() and not name.startswith("__") and name not in vars(pickled)
    return f"py:{pickled.SOURCE}:{name if usable else 'make_env'}"


def _run(command: list[str], options: dict[str, Any], folder: str, output: Any = None) -> None:
    environment = variables()
    if not isinstance(options.get("env"), str | os.PathLike | None):
        environment[pickled.VARIABLE] = f"{folder}/environment.pickle"
        options["env"] = _hand_over(options["env"], environment[pickled.VARIABLE])
    words = [f"--{name.replace('_', '-')}={text}" for name, value in options.items() for text in _texts(value)]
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
