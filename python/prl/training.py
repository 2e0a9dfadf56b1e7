"""`prl train` as a function."""

from __future__ import annotations

import json
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from prl.errors import Error
from prl.program import checked_program, variables
from prl.records import Record, load_record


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


def train(**options: Any) -> Record:
    """Runs `prl train` and returns its record. Raises Error with the program's message and exit status.

    Keywords are the options, like `steps=100_000`, `hidden=[64, 64]` and `env_arg={"size": 8}`; None leaves one out.
    After Ctrl-C the run writes its files before KeyboardInterrupt is raised.
    """
    with tempfile.TemporaryDirectory() as folder:
        record = options.get("record") or Path(folder, "record.json")
        options = {"progress": "none", **options, "record": record}
        words = [f"--{name.replace('_', '-')}={text}" for name, value in options.items() for text in _texts(value)]
        said = []
        with subprocess.Popen(
            [checked_program(), "train", *words],
            env=variables(),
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
        return load_record(record)
