"""The commands that the compiled program hands over to Python (runner/cli/python_commands.hpp)."""

from __future__ import annotations

import os
import sys
from importlib import import_module
from typing import NoReturn

from prl.errors import Error
from prl.executable import become, program
from prl.launcher import stop_by_signals
from prl.suite import SUITE

_MODULES = {
    "advise": "prl.advice.command",
    "diagnose": "prl.diagnosis.command",
    "plot": "prl.plot",
    "export": "prl.export",
    "report": "prl.report.command",
    "reproduce": "prl.study.reproduce",
    "difference": "prl.report.difference",
}


def _run_suite(command: str, words: list[str]) -> NoReturn:
    """Replaces this process by a command of the suite, which writes its results below the working folder."""
    if not (SUITE / "experiments" / "studies").is_dir():
        raise Error(f"prl {command} needs the suite's scripts, which come with a checkout or with pip install")
    if command == "reproduce":
        module = ["prl.study.reproduce", f"--prl={program()}", "--results=results"]
    elif command == "bench":
        module = ["benchmarks.command"]
    else:
        module = ["prl.report.command", "--installed"]
    # The safe path keeps a user's own folders `experiments` and `plots` from standing in for the suite's.
    # suite_path.py undoes both settings for the user's code.
    paths = os.pathsep.join(filter(None, [str(SUITE), os.environ.get("PYTHONPATH")]))
    variables = {**os.environ, "PYTHONPATH": paths, "PYTHONSAFEPATH": "1"}
    os.execve(sys.executable, [sys.executable, "-m", *module, *words], variables)


def main() -> None:
    command, *words = sys.argv[1:]
    stop_by_signals()
    try:
        if command in ("train", "profile"):
            from prl.zoo import expanded

            become(program(), [command, *expanded(words)], dict(os.environ))
        if command not in _MODULES:
            _run_suite(command, words)
        sys.exit(import_module(_MODULES[command]).main(words))
    except Error as error:
        message, status = str(error), error.status
    except ModuleNotFoundError as error:
        package = str(error.name).partition(".")[0].replace("yaml", "PyYAML")
        message, status = f"{command} needs {package}: {sys.executable} -m pip install {package}", 1
    except OSError as error:
        message, status = f"{error.filename or 'writing'}: {error.strerror or error}", 1
    except KeyboardInterrupt:
        message, status = "stopped", 130
    print(f"prl: {message}", file=sys.stderr)
    sys.exit(status)
