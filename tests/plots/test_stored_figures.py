"""The figures of the stored reports, which every clone has to download."""

import re
import subprocess

from history import skip_without_commit
from program import ROOT


def test_git_keeps_exactly_the_figures_that_the_stored_pages_refer_to():
    skip_without_commit()
    names = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard", "results"], cwd=ROOT, text=True)
    kept = [ROOT / name for name in names.splitlines() if (ROOT / name).exists()]
    wanted = set()
    for page in (file for file in kept if file.suffix == ".md"):
        report = page.parent.parent if page.parent.name == "studies" else page.parent
        wanted |= {report / name for name in re.findall(r"figures/[\w.-]+\.svg", page.read_text(encoding="utf-8"))}
    figures = {file for file in kept if file.parent.name == "figures"}
    assert figures == wanted, "update the list of figures in .gitignore"
