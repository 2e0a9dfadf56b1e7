"""Settings of the manual's site, which `make docs` builds with Sphinx from the root of the repository."""

from __future__ import annotations

import re
from typing import Any

project = "prl"
html_title = "Parallel RL benchmarks"
html_theme = "furo"
html_show_copyright = False
html_copy_source = False
highlight_language = "text"
extensions = ["myst_parser"]
myst_heading_anchors = 4
root_doc = "README"
include_patterns = ["*.md", "docs/*.md", "results/README.md", "results/reference/**.md"]
exclude_patterns = [".*", "build*"]


def _navigation(_: object, page: str, source: list[str]) -> None:
    """The README's table of pages is the site's menu, so the pages stay plain Markdown and are listed only once."""
    if page == root_doc:
        table = source[0].partition("\n## The manual\n")[2]
        for topic, links in re.findall(r"^\| (.*?) \| (\[.*) \|$", table, re.MULTILINE):
            pages = "\n".join(re.findall(r"\]\((.*?)\.md\)", links))
            source[0] += f"\n```{{toctree}}\n:hidden:\n:caption: {topic}\n\n{pages}\n```\n"
    elif page.startswith("results/reference/"):
        source[0] = f"---\norphan: true\nnosearch: true\n---\n{source[0]}"


def setup(app: Any) -> None:
    app.connect("source-read", _navigation)
