"""Hands a worker's fresh interpreter what the program that called prl.train has done since its imports.

Environments that it registered are registered again, and the variables of its modules and their classes get the values
that they have there. Only a variable whose value differs is replaced, so that a worker keeps its own generators, open
files and connections. Of installed packages, only the constants of modules that define environments are handed over.

The weights of PyTorch networks are handed over too. A network of over 64 MiB must have the same weights after a new
import, or it is refused. A library's object is sent if it differs and can be pickled.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import importlib
import io
import os
import pickle
import re
import sys
from collections.abc import Iterator
from enum import Enum
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from numbers import Number
from pathlib import Path
from types import ModuleType
from typing import Any

from prl.env_host import network_state, script_names
from prl.env_host.errors import ContractError
from prl.env_host.fingerprint import Fingerprint
from prl.env_host.own_code import is_installed

VARIABLE = "PRL_CALLER"
_MOST_BYTES = 16 << 20  # of one variable; every variable is written, since any may differ
_BASE_CLASSES = (("gymnasium", "Env"), ("pettingzoo", "ParallelEnv"), ("pettingzoo", "AECEnv"))
_CONSTANT = re.compile(r"(\w+\.)?[A-Z][A-Z\d_]*")  # of a module or of its class
_adopted: list[ModuleType] = []


class _LimitedFile(io.BytesIO):
    def write(self, data: Any) -> int:
        if self.tell() + memoryview(data).nbytes > _MOST_BYTES:
            raise OverflowError
        return super().write(data)


def _pickled(value: Any) -> bytes | None:
    with contextlib.suppress(Exception), _LimitedFile() as file:  # an object's own __reduce__ may raise anything
        from prl.env_host import by_value

        by_value.Pickler(file, 4).dump(value)
        return file.getvalue()
    return None


def environment_modules() -> set[str]:
    """The names of the imported modules that define an environment of Gymnasium or PettingZoo."""
    classes = [getattr(sys.modules.get(package), name, None) for package, name in _BASE_CLASSES]
    names = set()
    while classes:
        if found := classes.pop():
            names.add(found.__module__)
            classes += type.__subclasses__(found)
    return names


def _shared_modules() -> Iterator[tuple[str, ModuleType]]:
    """The modules that are not installed or that define an environment, each with its file."""
    defining = environment_modules()
    for name, module in list(sys.modules.items()):
        file = getattr(module, "__dict__", {}).get("__file__")
        if isinstance(file, str) and (name in defining or not is_installed(file)):
            yield os.path.realpath(file), module


def variables_of(module: ModuleType) -> dict[str, Any]:
    """The variables of the module, and as CLASS.NAME those of its classes."""
    variables = {}
    for name, value in list(vars(module).items()):
        variables[name] = value
        if issubclass(type(value), type) and value.__module__ == module.__name__ and not issubclass(value, Enum):
            variables.update({f"{name}.{inner}": one for inner, one in vars(value).items()})
    return {name: value for name, value in variables.items() if not name.endswith("__")}


def _is_plain(value: Any) -> bool:
    kind = type(value)
    if kind is dict:
        return all(map(_is_plain, value.items()))
    if kind in (list, tuple, set, frozenset):
        return all(map(_is_plain, value))
    return issubclass(kind, (Number, str)) or hasattr(kind, "__array_interface__")


def _shared_variables(module: ModuleType) -> dict[str, Any]:
    variables = variables_of(module)
    if not is_installed(str(module.__file__)):
        return variables
    # A package's other variables are its caches, registries and handles, which each worker must fill for itself.
    return {name: value for name, value in variables.items() if _CONSTANT.fullmatch(name) and _is_plain(value)}


def _registry() -> Any:
    return getattr(sys.modules.get("gymnasium"), "registry", {})


def _digest_of_spec(spec: Any) -> bytes:
    maker = str(getattr(spec.entry_point, "__qualname__", spec.entry_point)).rpartition(":")[2]
    return Fingerprint([spec.max_episode_steps, spec.kwargs, maker]).digest


def write(environment: str, path: str) -> None:
    specs = {}
    for name, spec in _registry().items():
        module_name, _, attribute = str(spec.entry_point).partition(":")
        maker = getattr(sys.modules["__main__"], attribute, None) if module_name == "__main__" else spec.entry_point
        with contextlib.suppress(Exception):  # one that cannot be sent stays unknown to the workers
            from prl.env_host import by_value

            specs[name] = _digest_of_spec(spec), by_value.dumps(dataclasses.replace(spec, entry_point=maker))
    modules: dict[str, dict[str, tuple[bytes, bytes | None, bool]]] = {}
    networks: dict[str, dict[str, dict[tuple[int, str], network_state.NetworkState]]] = {}
    for file, module in _shared_modules():
        # The workers import the running script only if the environment's name leads to it.
        if module is sys.modules["__main__"] and Path(file).stem not in environment:
            continue
        modules[file] = {}
        networks[file] = {}
        for name, value in _shared_variables(module).items():
            fingerprint = Fingerprint(value)
            data = _pickled(value) if fingerprint.is_complete else None
            modules[file][name] = fingerprint.digest, data, fingerprint.has_run
            for key, network in fingerprint.networks.items():
                with contextlib.suppress(ValueError):  # a lazy layer that has not run has no weights yet
                    state = network_state.state_of(network)
                    networks[file].setdefault(name, {})[key] = state
    folders = [os.path.abspath(folder) for folder in sys.path]
    written = {
        "env": environment,
        "modules": modules,
        "networks": networks,
        "specs": specs,
        "path": folders,
        "python": sys.version_info[:2],
    }
    with open(path, "wb") as output:
        pickle.dump(written, output, 4)


@functools.cache
def _read() -> dict[str, Any]:
    """What the caller wrote, or an empty dictionary if prl was run from the command line or on another host."""
    with contextlib.suppress(OSError), open(os.environ.get(VARIABLE, ""), "rb") as file:
        return dict(pickle.load(file))
    return {}


def _load(data: bytes | None) -> Any:
    # cloudpickle stores bytecode, which only the same version of Python can run.
    if data is None or (_read()["python"] != sys.version_info[:2] and b"cloudpickle" in data):
        raise pickle.UnpicklingError
    sys.path += [folder for folder in _read()["path"] if folder not in sys.path]
    return script_names.load(io.BytesIO(data))


def register_missing() -> bool:
    """Registers the caller's environments that this interpreter does not know, and returns whether there were any."""
    import gymnasium

    known = len(gymnasium.registry)
    if _read().get("python") != sys.version_info[:2]:
        return False
    for name, (_, spec) in _read()["specs"].items():
        with contextlib.suppress(Exception):  # its module may not be installed here
            if name not in gymnasium.registry:
                gymnasium.registry[name] = _load(spec)
    return len(gymnasium.registry) > known


def _assign(module: ModuleType, name: str, value: Any) -> None:
    class_name, _, attribute = name.rpartition(".")
    holder = vars(module)[class_name] if class_name else module
    old = vars(holder).get(attribute)
    # A container is changed in place, since default arguments and other modules may refer to it too.
    same_type = type(old).__qualname__ == type(value).__qualname__
    if same_type and isinstance(old, list):
        old[:] = value
    elif same_type and isinstance(old, (dict, set)):
        old.clear()
        old.update(value)
    elif same_type and network_state.is_network(old):
        vars(old).update(network_state.settings_of(value))
    elif same_type and hasattr(old, "__dict__") and not callable(old) and Fingerprint.has_fields(old):
        vars(old).clear()
        vars(old).update(vars(value))
    else:
        setattr(holder, attribute, value)


def _differences(file: str, module: ModuleType) -> dict[str, bytes | None]:
    """The caller's pickled values of the variables that differ in this interpreter."""
    own = variables_of(module)
    differences = {}
    for name, (digest, data, has_run) in _read()["modules"][file].items():
        if name not in own:
            # A script defines more variables when it runs than when it is imported, and those may be anything.
            differs = data is not None
        elif has_run and (own[name] is None or (isinstance(own[name], (list, dict)) and not own[name])):
            differs = False  # the caller's instances have filled it, and the worker's will
        else:
            fingerprint = Fingerprint(own[name])
            differs = fingerprint.digest != digest and not fingerprint.is_personal
        if differs:
            differences[name] = data
    return differences


def _restore_networks(file: str, module: ModuleType) -> None:
    own = variables_of(module)
    for name, states in _read()["networks"][file].items():
        networks = Fingerprint(own.get(name)).networks
        for key in states.keys() & networks.keys():
            try:
                network_state.restore(networks[key], states[key])
            except RuntimeError as error:
                raise ContractError(
                    f"the network in {module.__name__}.{name} differs from that of a new import, and cannot be sent to "
                    f"the workers ({' '.join(str(error).split())}): build and load it in the module or in a factory"
                ) from error


def _adopt_imported() -> None:
    modules = [one for one in _shared_modules() if one[0] in _read()["modules"] and one[1] not in _adopted]
    _adopted.extend(module for _, module in modules)
    changed = False
    for file, module in modules:
        for name, data in _differences(file, module).items():
            changed = True
            with contextlib.suppress(Exception):  # it is refused below
                _assign(module, name, _load(data))
    for file, module in modules if changed else ():
        if names := _differences(file, module).keys() & variables_of(module).keys():
            raise ContractError(
                f"{module.__name__}.{min(names)} has another value in your program than after a new import, and cannot "
                "be sent to the workers: pass it in env_arg, or set it in the module or in a factory"
            )
    for file, module in modules:
        _restore_networks(file, module)
    for name, (digest, data) in _read()["specs"].items():
        if name in _registry() and _digest_of_spec(_registry()[name]) != digest:
            with contextlib.suppress(Exception):
                _registry()[name] = _load(data)
            if _read()["env"].endswith(f":{name}") and _digest_of_spec(_registry()[name]) != digest:
                raise ContractError(f"the new registration of {name} cannot be sent to the workers: give env_arg")


class _Importer(SourceFileLoader):
    """Adopts the caller's values when an import of the user's modules is complete, as the caller changed them then."""

    depth = 0

    @staticmethod
    def find_spec(name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path, target)
        if spec is None or type(spec.loader) is not SourceFileLoader:
            return None
        if os.path.realpath(spec.loader.path) not in _read()["modules"]:
            return None
        spec.loader = _Importer(name, spec.loader.path)
        return spec

    def exec_module(self, module: ModuleType) -> None:
        with _importing():
            super().exec_module(module)


@contextlib.contextmanager
def _importing() -> Iterator[None]:
    _Importer.depth += 1
    try:
        yield
    finally:
        _Importer.depth -= 1
    if _Importer.depth == 0:
        _adopt_imported()


def adopt() -> None:
    """Gives the modules that have been imported, and those that will be, the caller's variables and registrations."""
    if not _read():
        return
    if _Importer not in sys.meta_path:
        sys.meta_path.insert(sys.meta_path.index(PathFinder), _Importer)
    kind, _, source = _read()["env"].partition(":")
    module_name = source.rpartition(":")[0]
    with _importing():
        if kind == "gym" and module_name:
            importlib.import_module(module_name)  # it registers the environment
