"""Writes the stored results into README.md and the manual: PYTHONPATH=python python -m tools.readme

A generated part begins with <!-- KIND: NAME -->, ends with <!-- end -->, and has plots/templates/readme/NAME.md.j2.
The tool also refreshes the figures that sentences quote (tools/quoted_figures.py), draws the pictures in docs/figures,
and writes the report in results/reference/parts.
"""

from __future__ import annotations

import argparse
import re
import sys
from collections.abc import Callable
from contextlib import ExitStack
from functools import cache
from pathlib import Path

from jinja2 import TemplateNotFound

from prl.report.estimates.measured import Measured
from prl.report.pages import markdown_text
from prl.report.results import Results
from prl.report.writing import opened
from tools import readme_parts
from tools.quoted_figures import figures_without_estimate, with_current_figures
from tools.readme_parts import ROOT

README = ROOT / "README.md"
_LIBRARIES = ROOT / "results/reference/libraries/README.md"
_PART = re.compile(r"(?P<start><!-- \w+: (?P<name>\w+) -->)\n(?:(?!<!--).)*(?P<end><!-- end -->)?", re.DOTALL)
_STORED_PAGE = re.compile(r"(?P<folder>results/.+?)(?:/studies)?/\w+\.md")

Stored = Callable[[str], Results]  # opens a stored run by its path in the repository


def with_parts(text: str, stored: Stored) -> str:
    """Raises ValueError for a part that is unknown or has no end."""

    def filled(part: re.Match[str]) -> str:
        if not part["end"]:
            raise ValueError(f"{part['start']} lacks its <!-- end -->")
        try:
            content = markdown_text(f"readme/{part['name']}", {"stored": stored, "parts": readme_parts})
        except TemplateNotFound as error:
            raise ValueError(f"{part['start']} has no template {error.name}") from error
        return f"{part['start']}\n\n{content}\n{part['end']}"

    return _PART.sub(filled, text)


def _estimate(stored: Stored, link: str, name: str) -> Measured | None:
    """The estimate of the run from which the linked page is made."""
    page = link.partition("#")[0]
    if not (ROOT / page).exists():
        raise ValueError(f"a figure links to {page}, which does not exist")
    if ROOT / page != _LIBRARIES and (found := _STORED_PAGE.fullmatch(page)):
        return stored(found["folder"]).by_id(name)
    return readme_parts.library_speedups().get(name)


def current_text(page: Path, stored: Stored) -> str:
    """The page as the stored results give it. Raises ValueError."""
    try:
        text = with_parts(page.read_text(encoding="utf-8"), stored)
        text = with_current_figures(text, lambda link, name: _estimate(stored, link, name))
        if page == README and (loose := figures_without_estimate(text)):
            raise ValueError(f"these figures link to no estimate: {', '.join(loose)}")
    except ValueError as error:
        raise ValueError(f"{page.name}: {error}") from error
    return text


def pages() -> list[Path]:
    return [README, *sorted(ROOT.glob("docs/*.md")), _LIBRARIES]


def stored_runs(archives: ExitStack) -> Stored:
    """Each run is opened once, and stays open as long as `archives`."""
    return cache(lambda path: archives.enter_context(opened(ROOT / path)))


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="tools.readme", description=__doc__)
    parser.add_argument("pages", nargs="*", type=Path, metavar="PAGE", help="default: all pages and pictures")
    options = parser.parse_args(arguments)
    try:
        with ExitStack() as archives:
            stored = stored_runs(archives)
            files = {page: current_text(page.resolve(), stored).encode() for page in options.pages or pages()}
            if not options.pages:
                quick, stopwatch = stored(readme_parts.QUICK_RUN), stored("results/reference/stopwatch")
                files |= readme_parts.pictures(quick, stopwatch) | readme_parts.report_of_parts()
        for path, content in files.items():
            path.write_bytes(content)
    except (ValueError, OSError) as error:
        print(f"tools.readme: {error}", file=sys.stderr)
        return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
