"""Where code may lie in plots/, and what it may know."""

import ast
import re

from program import ROOT

from prl.study.planning.study import FOLDER

PLOTS = ROOT / "plots"
SOURCES = sorted(PLOTS.rglob("*.py"))
STUDIES = {path.stem for path in FOLDER.glob("*.toml")}
# These are also fields of a record or a plan, or values of their options.
ORDINARY_WORDS = {"workers", "hosts", "communication", "gpu", "gossip", "tabular"}


def nodes_of(path):
    return ast.walk(ast.parse(path.read_text(encoding="utf-8")))


def imports_of(path):
    """Each imported module, with the name that is taken from it."""
    for node in nodes_of(path):
        if isinstance(node, ast.Import):
            yield from ((alias.name, "") for alias in node.names)
        elif isinstance(node, ast.ImportFrom):
            yield from ((node.module, alias.name) for alias in node.names)


def is_generic(path):
    return path == PLOTS / "studies/__init__.py" or not path.is_relative_to(PLOTS / "studies")


def names_a_study(text):
    """Whether it is a study's name, the id of one of its configurations or estimates, or a path to it."""
    studies = "|".join(STUDIES)
    return text in STUDIES - ORDINARY_WORDS or re.search(rf"^({studies})\.(\w|$)|studies[./]({studies})\b", text)


def test_only_the_commands_are_loose():
    loose = [path for path in PLOTS.glob("*.py") if path.name != "__init__.py"]
    assert loose and [path.name for path in loose if '__name__ == "__main__"' not in path.read_text()] == []


def test_generic_code_names_no_study():
    found = []
    for path in filter(is_generic, SOURCES):
        docstrings = {
            node.value.value for node in nodes_of(path) if isinstance(node, ast.Expr) and hasattr(node.value, "value")
        }
        texts = [
            node.value for node in nodes_of(path) if isinstance(node, ast.Constant) and node.value not in docstrings
        ]
        texts += [f"{module}.{name}" for module, name in imports_of(path)]
        found += [
            f"{path.relative_to(ROOT)}: {text}" for text in texts if isinstance(text, str) and names_a_study(text)
        ]
    # The released signature of Rules has a study's name as a default.
    assert found in ([], ["plots/verdicts/rules.py: rules"])
