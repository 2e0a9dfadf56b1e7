"""The commands of the manual run as they are written, and its links lead somewhere."""

import os
import re
import shlex
import subprocess

import pytest
from program import NOT_INHERITED, PRL, ROOT, read_json, run

PAGES = [ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md")), *sorted(ROOT.glob("*/README.md"))]
PAGES.append(ROOT / ".github/CONTRIBUTING.md")
COMMANDS = [
    *re.findall(r"^`build/prl train (.*)`$", (ROOT / "docs/modes.md").read_text(), re.MULTILINE),
    *re.findall(r"(?m)^\| [^|]* \| `(--(?:algorithm|env) [^`]*)` \|", (ROOT / "docs/algorithms.md").read_text()),
]


def test_the_tutorial_runs_and_shows_what_it_says(tmp_path):
    (tmp_path / "build").symlink_to(PRL.parent)
    (tmp_path / "examples").symlink_to(ROOT / "examples")
    script = "".join(re.findall(r"```sh\n(.*?)```", (ROOT / "docs/tutorial.md").read_text(), re.DOTALL))
    own = {name: value for name, value in os.environ.items() if not name.startswith(NOT_INHERITED)}
    ended = subprocess.run(["bash", "-ec", script], cwd=tmp_path, env=own, capture_output=True, text=True)
    assert ended.returncode == 0, ended.stderr
    serial, parallel = (read_json(tmp_path / f"{name}.json") for name in ("serial", "parallel"))
    assert serial["parameters_digest"] == parallel["parameters_digest"]
    assert read_json(tmp_path / "all-reduce.json")["communication"]["gradients"]["bytes"] > 0


@pytest.mark.parametrize("command", COMMANDS)
def test_each_algorithm_and_mode_starts(tmp_path, command):
    words = shlex.split(re.sub(r"--(steps|rounds) \S+", "", command))
    outcome = run(["train", *words, "--steps", "512"], tmp_path)
    assert outcome.status == 0, outcome.errors


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)
def test_links_lead_to_files_and_headings(page):
    prose = re.sub(r"```.*?```", "", page.read_text(), flags=re.DOTALL)
    for file, anchor in re.findall(r"\]\((?!http)([^)#]*)#?([^)]*)\)", prose):
        target = page.parent / file if file else page
        assert target.exists(), file
        headings = re.findall(r"^#+ (.*)", target.read_text(), re.MULTILINE) if anchor else []
        assert not anchor or anchor in [re.sub(r"[^\w -]", "", each).lower().replace(" ", "-") for each in headings]
