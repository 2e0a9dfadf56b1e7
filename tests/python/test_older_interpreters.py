"""Some of the package runs in the user's own interpreter, which may be older than the one that prl needs."""

import ast
from pathlib import Path

import pytest

import prl

PACKAGE = Path(prl.__file__).parent


def imported_files(path):
    tree = ast.parse(path.read_text())
    for node in ast.walk(tree):
        if isinstance(node, ast.ImportFrom) and (node.module or "").partition(".")[0] == "prl":
            module = PACKAGE.parent.joinpath(*node.module.split("."))
            candidates = [module, *(module / alias.name for alias in node.names)]
            yield from (one.with_suffix(".py") for one in candidates if one.with_suffix(".py").is_file())


def with_imports(pattern):
    found = set()
    waiting = list(PACKAGE.glob(pattern))
    assert waiting
    while waiting:
        path = waiting.pop()
        if path not in found:
            found.add(path)
            waiting += imported_files(path)
    return found | {PACKAGE / "__init__.py"}


@pytest.mark.parametrize(
    ("pattern", "minor"),
    [("env_host/**/*.py", 9), ("watching/**/*.py", 10), ("trainers/*.py", 11)],
)
def test_its_syntax_is_old_enough(pattern, minor):
    for path in with_imports(pattern):
        ast.parse(path.read_text(), filename=path, feature_version=(3, minor))


def test_the_host_avoids_the_later_additions_that_linters_suggest():
    """They are zip(strict=) and unions in isinstance()."""
    for path in PACKAGE.glob("env_host/**/*.py"):
        for node in ast.walk(ast.parse(path.read_text())):
            called = ast.unparse(node.func) if isinstance(node, ast.Call) else ""
            assert called != "zip" or not node.keywords, path
            assert called != "isinstance" or not isinstance(node.args[1], ast.BinOp), path
