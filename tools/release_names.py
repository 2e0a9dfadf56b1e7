"""Prints a commit's public Python names, as tests/released/COMMIT/python_names.txt has them.

Each line has a module, followed by its names and its classes' members that do not begin with an underscore.
With --cpp it prints cpp_names.txt instead, which needs `pip install libclang`. Each line has a type and an expression
that gives it. Lines that the folders of other releases have are left out.
"""

from __future__ import annotations

import argparse
import ast
import re
import subprocess
import tempfile
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
_PACKAGES = ("benchmarks", "experiments", "plots", "python/prl")
_INSTALLED = ("core", "envs", "device", "algorithms", "parallel", "runner")
# Headers that match include other libraries, which a program with an installed prl does not get.
_NEED_A_LIBRARY = re.compile(r"torch/|ATen/|c10/|mpi\.h|mujoco\.h|cuda")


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


def _uses(scope: Any, owner: str) -> Iterator[str]:
    """A use of each public type, constant, field and function in a libclang cursor. Templates are left out."""
    for member in scope.get_children():
        kind, name = member.kind.name, f"{owner}::{member.spelling}"
        if member.access_specifier.name in ("PRIVATE", "PROTECTED") or member.availability.name != "AVAILABLE":
            continue
        if not re.fullmatch(r"(?!detail)\w+", member.spelling) or not member.kind.is_declaration():
            continue
        if member.semantic_parent.spelling != scope.spelling:  # the definition of another scope's member
            continue
        its_type = member.type.get_canonical().spelling
        of_object = f"a<{owner}&>().{member.spelling}"
        if kind in ("NAMESPACE", "STRUCT_DECL", "CLASS_DECL", "ENUM_DECL"):
            yield from _uses(member, name)
        elif kind == "TYPE_ALIAS_DECL":
            yield f"{its_type};a<{name}>()"
        elif kind in ("VAR_DECL", "ENUM_CONSTANT_DECL", "FIELD_DECL"):
            yield f"{its_type};{of_object if kind == 'FIELD_DECL' else name}"
        elif kind in ("FUNCTION_DECL", "CXX_METHOD", "CONSTRUCTOR"):
            arguments = ", ".join(f"a<{one.type.get_canonical().spelling}>()" for one in member.get_arguments())
            called = {"FUNCTION_DECL": name, "CXX_METHOD": of_object, "CONSTRUCTOR": owner}[kind]
            if kind != "CONSTRUCTOR" or not scope.is_abstract_record():
                yield f"{member.result_type.get_canonical().spelling};{called}({arguments})"


def _cpp_names(commit: str) -> list[str]:
    from clang.cindex import TranslationUnit  # type: ignore[import-not-found]

    with tempfile.TemporaryDirectory() as folder:
        archive = subprocess.check_output(["git", "archive", commit, *_INSTALLED], cwd=ROOT)
        subprocess.run(["tar", "-xC", folder], input=archive, check=True)
        program = Path(folder, "all.cpp")
        program.write_text(includes_of(Path(folder)), encoding="utf-8")
        built_in = subprocess.check_output(["c++", "-print-file-name=include"], text=True).strip()
        options = ["-std=c++20", "-ferror-limit=0", f"-I{folder}", f"-isystem{built_in}"]
        unit = TranslationUnit.from_source(program, options, options=TranslationUnit.PARSE_SKIP_FUNCTION_BODIES)
        uses = {use for scope in unit.cursor.get_children() if scope.spelling == "prl" for use in _uses(scope, "prl")}
    text = "\n".join(use for use in uses if "(unnamed" not in use)
    # A program names such a variant by its alias, since releases add alternatives.
    for variant, alias in re.findall(r"^(std::variant<.*>);a<([\w:]+)>\(\)$", text, re.MULTILINE):
        text = text.replace(variant, alias)
    uses = set(text.splitlines())
    for other in ROOT.glob("tests/released/*/cpp_names.txt"):
        uses -= set(other.read_text(encoding="utf-8").splitlines())
    return sorted(uses)


def includes_of(tree: Path) -> str:
    """The #include lines of all installed headers that need no other library's, directly or through another."""
    headers = sorted(path for folder in _INSTALLED for path in (tree / folder).rglob("*.hpp"))
    included = {
        str(path.relative_to(tree)): re.findall(r'#include [<"](.*)[>"]', path.read_text("utf-8")) for path in headers
    }

    @cache
    def needs_a_library(name: str) -> bool:
        return any(map(needs_a_library, included[name])) if name in included else bool(_NEED_A_LIBRARY.search(name))

    return "".join(f'#include "{name}"\n' for name in included if not needs_a_library(name))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--cpp", action="store_true")
    options = parser.parse_args()
    commit = options.commit
    if options.cpp:
        print(*_cpp_names(commit), sep="\n")
        return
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
