"""Turns MuJoCo's warnings into Python's. By itself it writes them to MUJOCO_LOG.TXT in the working folder."""

from __future__ import annotations

import importlib.machinery
import sys
import warnings
from collections.abc import Sequence
from types import ModuleType


class _Loader(importlib.machinery.SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        super().exec_module(module)
        if hasattr(module, "set_mju_user_warning"):
            module.set_mju_user_warning(warnings.warn)


class _Finder:
    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> importlib.machinery.ModuleSpec | None:
        spec = importlib.machinery.PathFinder.find_spec(name, path, target) if name == "mujoco" else None
        if spec is None or not isinstance(spec.loader, importlib.machinery.SourceFileLoader):
            return None
        spec.loader = _Loader(name, spec.loader.path)
        return spec


def keep_mujoco_log_off_disk() -> None:
    """Hooks MuJoCo's import, if it ever happens. Importing it here would slow every other environment's start."""
    sys.meta_path.insert(0, _Finder())
