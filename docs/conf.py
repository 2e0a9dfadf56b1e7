"""Settings of the manual's site, which `make docs` builds with Sphinx from the root of the repository."""

from __future__ import annotations

import re
import shutil
from pathlib import Path
from typing import Any

project = "prl"
_cmake_project = (Path(__file__).parent.parent / "CMakeLists.txt").read_text(encoding="utf-8")
(release,) = re.findall(r"project\(parallel_rl VERSION ([\d.]+)", _cmake_project)
html_title = f"Parallel RL benchmarks {release}"
html_theme = "furo"
html_show_copyright = False
html_copy_source = False
highlight_language = "text"
extensions = ["myst_parser"]
myst_heading_anchors = 4
root_doc = "README"
include_patterns = ["README.md", ".github/*.md", "docs/*.md", "results/README.md", "results/reference/**.md"]
# The manual links to notes that lie beside the code.
include_patterns += ["*/README.md"]
include_patterns += [f"{folder}/**README.md" for folder in ("core", "experiments", "parallel", "tests")]
exclude_patterns = [".cache", ".git", ".pytest_cache", ".venv*", "build*", "tests/stored/*/**"]


def _navigation(_: object, page: str, source: list[str]) -> None:
    """The README's table of pages is the site's menu, so the pages stay plain Markdown and are listed only once."""
    if page == root_doc:
        table = source[0].partition("\n## Documentation\n")[2]
        for topic, links in re.findall(r"^\| (.*?) \| (\[.*) \|$", table, re.MULTILINE):
            pages = "\n".join(re.findall(r"\]\((.*?)\.md\)", links))
            source[0] += f"\n```{{toctree}}\n:hidden:\n:caption: {topic}\n\n{pages}\n```\n"
    elif page.endswith("/README"):
        source[0] = f"---\norphan: true\n---\n{source[0]}"
    elif page.startswith("results/reference/"):
        source[0] = f"---\norphan: true\nnosearch: true\n---\n{source[0]}"


def _without_estimate_titles(_: object, page: str, source: list[str]) -> None:
    """A quoted figure's title is meant for tools.readme. As a tooltip, its range would pass for an interval."""
    source[0] = re.sub(r'^(\[[\w-]+\]: \S+) ".+, from [\d.]+ to [\d.]+"$', r"\1", source[0], flags=re.MULTILINE)


def _copy_front_page(app: Any, error: Exception | None) -> None:
    if not error:
        shutil.copyfile(app.outdir / f"{root_doc}.html", app.outdir / "index.html")


def setup(app: Any) -> None:
    app.connect("source-read", _navigation)
    app.connect("source-read", _without_estimate_titles)
    app.connect("build-finished", _copy_front_page)
