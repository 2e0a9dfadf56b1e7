"""Passes the Python objects given to prl.train or prl.advise to the workers: arguments, and a class or factory."""

from __future__ import annotations

import os
import pickle
import sys
from typing import Any

from prl.env_host.errors import ContractError

SOURCE = "prl.env_host.pickled"
VARIABLE = "PRL_PICKLED_ENV"
ARGUMENTS_VARIABLE = "PRL_PICKLED_ARGUMENTS"


def write(factory: Any, path: str) -> None:
    """Pickles the object with this interpreter's search path, on which the modules that it refers to lie."""
    import cloudpickle

    with open(path, "wb") as file:
        pickle.dump(([os.path.abspath(folder) for folder in sys.path], sys.version_info[:2]), file)
        cloudpickle.dump(factory, file)


def read(path: str, what: str, remedy: str) -> Any:
    with open(path, "rb") as file:
        folders, version = pickle.load(file)
        if version != sys.version_info[:2]:
            raise ContractError(f"{what} is an object of another version of Python: {remedy}")
        sys.path += [folder for folder in folders if folder not in sys.path]
        return pickle.load(file)


def arguments() -> dict[str, Any]:
    """Fresh copies of the keyword arguments that cannot be written as literals."""
    path = os.environ.get(ARGUMENTS_VARIABLE)
    return read(path, "a value of env_arg", "give literals") if path else {}


def __getattr__(name: str) -> Any:
    if name.startswith("__"):
        raise AttributeError(name)
    if not (path := os.environ.get(VARIABLE)):
        raise ContractError(f"{name} was given to prl.train as an object: do so again, or give py:FILE:{name}")
    return globals().setdefault(name, read(path, name, f"give py:FILE:{name}"))
