"""The package and its plug-ins work wherever the suite is installed."""

import ast

from program import ROOT

FOLDERS = {"benchmarks", "experiments", "plots", "tools"}


def top_level_imports(folder):
    for path in sorted((ROOT / folder).rglob("*.py")):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import):
                yield from ((path, alias.name.partition(".")[0]) for alias in node.names)
            elif isinstance(node, ast.ImportFrom) and not node.level:
                yield path, node.module.partition(".")[0]


def test_the_package_and_the_figures_import_no_folder_of_the_checkout():
    imports = [*top_level_imports("python"), *top_level_imports("plots")]
    assert imports
    assert [(path, name) for path, name in imports if name in FOLDERS] == []
