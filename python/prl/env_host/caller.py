"""Hands a worker's fresh interpreter what the program that called prl.train has done since its imports.

Environments that it registered are registered again. Variables that it changed are only named in a warning: one that an
import fills with a port or a random generator must not be the same in all workers.
"""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import io
import os
import pickle
import re
import sys
import sysconfig
from collections.abc import Iterator
from typing import Any

from prl.env_host import script_names

VARIABLE = "PRL_CALLER"
_INSTALLED = (sysconfig.get_path("stdlib"), os.path.dirname(os.path.dirname(__file__)))
_MOST_ITEMS, _DEEPEST = 1000, 3


def _shown(value: Any, depth: int = 0) -> str:
    """A text for the value that is the same in every process."""
    if isinstance(value, (str, bytes, int, float, type(None))):
        return repr(value)
    if depth > _DEEPEST or hasattr(value, "__qualname__"):
        return str(getattr(value, "__qualname__", ""))
    if type(value).__module__ == "numpy" and hasattr(value, "tobytes") and not value.dtype.hasobject:
        return str(value) if value.size < 5 else f"array {hashlib.sha256(value.tobytes()).hexdigest()[:8]}"
    if dataclasses.is_dataclass(value) or type(value).__name__.endswith(("Namespace", "Config")):
        value = vars(value)
    if isinstance(value, (list, tuple, dict)) and len(value) <= _MOST_ITEMS:
        items = value.items() if isinstance(value, dict) else value
        return f"[{', '.join(_shown(item, depth + 1) for item in items)}]"
    return type(value).__name__


def is_installed(file: str) -> bool:
    return file.startswith(_INSTALLED) or re.search(r"/(site|dist)-packages/", file) is not None


def _variables() -> Iterator[tuple[tuple[str, str], Any]]:
    """The variables of the user's own modules and their classes, keyed by file and name."""
    for module in list(sys.modules.values()):
        names = getattr(module, "__dict__", {})
        file = names.get("__file__")
        if not isinstance(file, str) or is_installed(file):
            continue
        file = os.path.realpath(file)
        for name, value in list(names.items()):
            yield (file, name), value
            if isinstance(value, type) and value.__module__ == names.get("__name__"):
                yield from (((file, f"{name}.{inner}"), one) for inner, one in vars(value).items())


def _state(environment: str) -> dict[tuple[str, str], str]:
    state = {}
    for key, value in _variables():
        with contextlib.suppress(Exception):  # any object may be there
            if not key[1].endswith("__"):
                state[key] = _shown(value)
    if spec := _registry().get(environment.removeprefix("gym:")):
        maker = str(getattr(spec.entry_point, "__qualname__", spec.entry_point)).rpartition(":")[2]
        state["gymnasium", f"spec({spec.id!r})"] = _shown([spec.max_episode_steps, spec.kwargs, maker])
    return state


def _registry() -> Any:
    return getattr(sys.modules.get("gymnasium"), "registry", {})


def write(environment: str, path: str) -> None:
    specs = {}
    for name, spec in _registry().items():
        with contextlib.suppress(Exception):  # one that cannot be sent stays unknown to the workers
            import cloudpickle

            module, _, attribute = str(spec.entry_point).partition(":")
            maker = getattr(sys.modules["__main__"], attribute) if module == "__main__" else spec.entry_point
            specs[name] = cloudpickle.dumps(dataclasses.replace(spec, entry_point=maker))
    folders = [os.path.abspath(folder) for folder in sys.path]
    with open(path, "wb") as file:
        pickle.dump(
            {"state": _state(environment), "specs": specs, "path": folders, "python": sys.version_info[:2]}, file, 4
        )


def _read() -> dict[str, Any]:
    """What the caller wrote, or an empty dictionary if prl was run from the command line or on another host."""
    with contextlib.suppress(OSError), open(os.environ.get(VARIABLE, ""), "rb") as file:
        return dict(pickle.load(file))
    return {}


def register_missing() -> bool:
    """Registers the caller's environments that this interpreter does not know, and returns whether there were any."""
    import gymnasium

    caller, known = _read(), len(gymnasium.registry)
    if caller.get("python") != sys.version_info[:2]:
        return False
    sys.path += [folder for folder in caller["path"] if folder not in sys.path]
    for name, spec in caller["specs"].items():
        with contextlib.suppress(Exception):  # its module may not be installed here
            if name not in gymnasium.registry:
                gymnasium.registry[name] = script_names.load(io.BytesIO(spec))
    return len(gymnasium.registry) > known


def warnings(environment: str) -> tuple[str, ...]:
    theirs = _read().get("state")
    changed = [
        f"{os.path.basename(file).removesuffix('.py')}.{name} is {theirs[file, name]:.40} in your program and {own:.40}"
        for (file, name), own in (_state(environment) if theirs else {}).items()
        if theirs and theirs.get((file, name), own) != own
    ]
    remedy = "in the workers, which import their modules anew: pass what matters as env_arg"
    return tuple(" ".join(f"{one} {remedy}".split()) for one in changed[:3])
