"""Prints a commit's public Python names, as tests/released/COMMIT/python_names.txt has them.

Each line has a module, followed by its names and its classes' members that do not begin with an underscore.
"""

from __future__ import annotations

import argparse
import ast
import subprocess
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
_PACKAGES = ("benchmarks", "experiments", "plots", "python/prl")


def _git(*words: str) -> str:
    return subprocess.check_output(["git", *words], cwd=ROOT, text=True)


def _defined_names(owner: ast.Module | ast.ClassDef) -> Iterator[str]:
    # In other classes, an annotation without a value defines nothing.
    marks = [*owner.decorator_list, *owner.bases] if isinstance(owner, ast.ClassDef) else []
    has_fields = any(ast.unparse(mark).startswith(("dataclass", "NamedTuple")) for mark in marks)
    for statement in owner.body:
        if isinstance(statement, ast.ImportFrom):
            yield from (alias.name for alias in statement.names if alias.asname == alias.name)
        if isinstance(statement, (ast.FunctionDef, ast.ClassDef)):
            yield statement.name
        if isinstance(statement, ast.ClassDef):
            yield from (f"{statement.name}.{member}" for member in _defined_names(statement))
        if isinstance(statement, (ast.Assign, ast.AnnAssign)) and (statement.value or has_fields):
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            for target in targets:
                parts = target.elts if isinstance(target, ast.Tuple) else [target]
                yield from (part.id for part in parts if isinstance(part, ast.Name))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit")
    commit = parser.parse_args().commit
    for path in _git("ls-tree", "-r", "--name-only", commit, *_PACKAGES).splitlines():
        # Python runs sitecustomize.py at its start, and no program imports it.
        if not path.endswith(".py") or path.endswith("/sitecustomize.py"):
            continue
        module = path.removeprefix("python/").removesuffix(".py").removesuffix("/__init__").replace("/", ".")
        names = _defined_names(ast.parse(_git("show", f"{commit}:{path}")))
        public = [name for name in dict.fromkeys(names) if not name.startswith("_") and "._" not in name]
        print(module, *public)


if __name__ == "__main__":
    main()
