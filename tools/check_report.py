"""Checks that a profile's report holds the tables that each study names, with measured rows.

    python -m tools.check_report --profile smoke

Continuous integration calls it. Exit status: 0, or 1 naming what is missing.
"""

from __future__ import annotations

import argparse
import csv
import re
import sys
from html.parser import HTMLParser
from pathlib import Path

from prl.study.planning.study import Study, load_studies

ROOT = Path(__file__).resolve().parent.parent


class _MeasuredRows(HTMLParser):
    """Counts the measured rows of every table in report.html."""

    def __init__(self) -> None:
        super().__init__()
        self.rows: dict[str, int] = {}
        self._table = ""

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        attributes = dict(attrs)
        if tag == "table":
            self._table = attributes.get("data-table") or ""
            self.rows.setdefault(self._table, 0)
        elif tag == "tr" and "measured" in (attributes.get("class") or "").split():
            self.rows[self._table] += 1


def measured_rows_html(text: str) -> dict[str, int]:
    parser = _MeasuredRows()
    parser.feed(text)
    return parser.rows


def measured_rows_markdown(text: str) -> dict[str, int]:
    """By table id: rows under a title that is followed by it, less the header, less those that read 'not run'."""
    rows: dict[str, int] = {}
    for title in re.finditer(r"^\*\*.*\*\* (?:<!-- |\()([\w.]+)(?: -->|\))\n\n((?:\|.*\n?)+)", text, re.MULTILINE):
        body = title[2].splitlines()[2:]
        rows[title[1]] = rows.get(title[1], 0) + sum("not run" not in line for line in body)
    return rows


def _last_column(folder: Path, table: str) -> list[str]:
    """The last column of the table's CSV files, in which a row that was not run gives its reason."""
    column = []
    for path in [*folder.glob(f"tables/*/{table}.csv"), *folder.glob(f"tables/*/{table}-[0-9]*.csv")]:
        with path.open(encoding="utf-8", newline="") as file:
            column += [row[-1] for row in list(csv.reader(file))[1:]]
    return column


def _left_out_by_profile(folder: Path, table: str) -> bool:
    """Whether the profile has no runs for the table, or had none when a stored run was made."""
    column = _last_column(folder, table)
    reasons = ("not part of this profile", "no such configuration in these records")
    return bool(column) and all(text.endswith(reasons) for text in column)


def _is_on_its_page(study: Study, table: str) -> bool:
    """A study's page may leave a table to its CSV file."""
    outline = study.outline
    if outline is None or table == outline.table or any(table in fold.shows for fold in outline.folds):
        return True
    return study.standard and table.startswith(f"{study.name}.") and table.count(".") > 1 and not outline.omitted(table)


def missing(folder: Path, profile: str = "default") -> list[str]:
    """What the report in `folder` lacks, one line each."""
    studies = [study for study in load_studies() if profile not in study.on_request_in]
    tables = [table for study in studies for table in study.tables]
    on_pages = {table for study in studies for table in study.tables if _is_on_its_page(study, table)}
    # The smoke profile exists to try every table.
    if profile != "smoke":
        tables = [table for table in tables if not _left_out_by_profile(folder, table)]
    found = []
    for table in tables:
        if table not in on_pages and all("not run" in text for text in _last_column(folder, table)):
            found.append(f"{folder / 'tables'} has no measured row of table {table}")
    tables = [table for table in tables if table in on_pages]
    for name, count in (("report.md", measured_rows_markdown), ("report.html", measured_rows_html)):
        path = folder / name
        if not path.is_file():
            found.append(f"{path} is missing")
            continue
        pages = [path, *folder.glob(f"studies/*{path.suffix}")]
        rows = count("\n".join(page.read_text(encoding="utf-8") for page in pages))
        found += [f"{path} has no measured row of table {table}" for table in tables if not rows.get(table)]
    return found


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="check_report", description=__doc__.splitlines()[0])
    parser.add_argument("--profile", default="default")
    parser.add_argument("--report", type=Path, help="folder of the report (default: results/PROFILE)")
    options = parser.parse_args(arguments)
    lacks = missing(options.report or ROOT / "results" / options.profile, options.profile)
    for line in lacks:
        print(f"check_report: {line}", file=sys.stderr)
    return 1 if lacks else 0


if __name__ == "__main__":
    sys.exit(main())
