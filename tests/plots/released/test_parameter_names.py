"""A caller may pass any argument of a released function by its name."""

import ast
import functools
import importlib
import inspect
import subprocess

import pytest
from history import skip_without_commit
from program import ROOT


def released_functions(release, module):
    """The module's functions and methods as they were released, by their dotted names."""
    path = module.replace(".", "/")
    if module.startswith("prl"):
        path = f"python/{path}"
    files = subprocess.check_output(
        ["git", "ls-tree", "--name-only", release, f"{path}.py", f"{path}/__init__.py"], cwd=ROOT, text=True
    )
    functions = {}
    for file in files.split():
        source = subprocess.check_output(["git", "show", f"{release}:{file}"], cwd=ROOT, text=True)
        for node in ast.parse(source).body:
            prefix, members = (f"{node.name}.", node.body) if isinstance(node, ast.ClassDef) else ("", [node])
            functions |= {prefix + member.name: member for member in members if isinstance(member, ast.FunctionDef)}
    return functions


def required_by(function):
    parameters = inspect.signature(function).parameters.values()
    named = [one for one in parameters if one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)]
    return {one.name for one in named if one.default is one.empty}


@pytest.mark.parametrize("release", ["96d99820", "fe86b803"])
def test_released_functions_keep_the_names_and_the_order_of_their_parameters(release):
    skip_without_commit(release)
    changed = []
    compared = 0
    for line in (ROOT / "tests/released" / release / "python_names.txt").read_text().splitlines():
        module, *names = line.split()
        functions = {} if module.startswith(("benchmarks", "prl.trainers")) else released_functions(release, module)
        for name in sorted(functions.keys() & names):
            function = functools.reduce(getattr, name.split("."), importlib.import_module(module))
            if not callable(function):  # a property
                continue
            arguments = functions[name].args
            by_position = arguments.posonlyargs + arguments.args
            positional = [argument.arg for argument in by_position if argument.arg not in ("self", "cls")]
            today = [parameter for parameter in inspect.signature(function).parameters if parameter != "self"]
            lost = [argument.arg for argument in arguments.kwonlyargs if argument.arg not in today]
            was_required = positional[: len(positional) - len(arguments.defaults)]
            was_required += [argument.arg for argument in arguments.kwonlyargs]
            compared += 1
            if lost or required_by(function) - {"self", *was_required} or today[: len(positional)] != positional:
                changed.append(f"{module}.{name} ({function.__module__}): {positional + lost} became {today}")
    assert compared
    assert not changed, "\n".join(changed)
