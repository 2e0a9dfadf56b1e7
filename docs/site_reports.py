"""Adds the stored results' HTML reports to the manual's site. `make docs REPORTS=1` loads this Sphinx extension.

Sphinx renders the reports' Markdown pages, so that the manual can link to them. Their HTML pages then replace those.
"""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Any

from benchmarks.regress import history, history_figure
from docs.site_links import broken_links
from prl.report.writing import write_report
from prl.suite import SUITE

REFERENCE = SUITE / "results" / "reference" / "default"


def _add_history(_: object, page: str, source: list[str]) -> None:
    if page != "docs/regressions":
        return
    for machine in sorted(history.FOLDER.glob("*.jsonl")):
        figure = machine.with_suffix(".svg")
        history_figure.draw(machine, figure)
        source[0] += f"\n```{{image}} /{figure.relative_to(SUITE)}\n"
        source[0] += ":alt: The time of each benchmark by commit\n:width: 100%\n```\n"


def _with_sphinx_anchor(heading: re.Match[str]) -> str:
    anchor = re.sub(r"[\W_]+", "-", heading["text"]).strip("-").lower()
    return heading[0] if anchor == heading["id"] else f'<span id="{anchor}"></span>{heading[0]}'


def _join_to_manual(page: Path, site: Path) -> None:
    """Gives a report's page a link to the manual, and the lower-case anchors that the manual's links have."""
    text = re.sub(r'<h\d id="(?P<id>[^"]+)">(?P<text>[^<]*)', _with_sphinx_anchor, page.read_text(encoding="utf-8"))
    link = f'<a href="{os.path.relpath(site / "index.html", page.parent)}">The manual</a>'
    page.write_text(text.replace("<body>", f"<body>\n<nav>{link}</nav>", 1), encoding="utf-8")


def _add_reports(app: Any, error: Exception | None) -> None:
    if error:
        return
    site = Path(app.outdir)
    # The reference run comes last, because it links only to the reports that it finds beside its own.
    for records in sorted(SUITE.glob("results/reference/**/records"), key=lambda path: path.parent == REFERENCE):
        folder = site / records.parent.relative_to(SUITE)
        # A report replaces no file that it did not write.
        for page in list(folder.rglob("*.html")):
            page.unlink()
        write_report(records, folder)
    for page in site.glob("results/reference/**/*.html"):
        _join_to_manual(page, site)
    if broken := broken_links(site):
        raise SystemExit("\n".join(["The site has broken links:", *broken]))


def setup(app: Any) -> None:
    app.connect("source-read", _add_history)
    app.connect("build-finished", _add_reports, priority=900)  # after the theme has written its files
