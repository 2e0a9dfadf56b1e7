"""The libraries of studies and reports stay out of a training, and out of the interpreters that run a user's code."""

import subprocess
import sys

import pytest
from program import ROOT

PACKAGE = ROOT / "python" / "prl"
HEAVY = {"pydantic", "rich", "psutil", "jinja2", "markdown_it"}
PROBE = """
import importlib, sys
for name in sys.argv[1:]:
    importlib.import_module(name)
print(*{name.partition(".")[0] for name in sys.modules})
""".strip()


def modules_in(folder):
    return [f"prl.{folder}.{path.stem}" for path in (PACKAGE / folder).glob("[!_]*.py")]


@pytest.mark.parametrize(
    "modules",
    [
        ["prl", "prl.program", "prl.commands", "prl.zoo", "prl.training", "prl.policy"],
        modules_in("env_host"),
        ["prl.trainers.subject", "prl.diagnosis.confinement", "prl.export"],
    ],
    ids=["train", "environments", "a user's trainer"],
)
def test_no_library_of_the_reports_is_imported(modules):
    imported = subprocess.check_output([sys.executable, "-c", PROBE, *modules], cwd=PACKAGE.parent, text=True).split()
    assert "prl" in imported and not HEAVY.intersection(imported)
