"""Checks that a profile's report holds the tables that each study names, with measured rows.

    python -m experiments.check_report --profile smoke

Continuous integration calls it. Exit status: 0, or 1 naming what is missing.
"""

from __future__ import annotations

import argparse
import csv
import re
import sys
from html.parser import HTMLParser
from pathlib import Path

from experiments.planning.study import load_studies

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


def _left_out_by_profile(folder: Path, table: str) -> bool:
    """The pages omit rows that were not run, but the table's CSV file has each one's reason in its last column."""
    path = next(folder.glob(f"tables/*/{table}.csv"), None)
    if path is None:
        return False
    with path.open(encoding="utf-8", newline="") as file:
        rows = list(csv.reader(file))[1:]
    return bool(rows) and all(row[-1].endswith("not part of this profile") for row in rows)


def missing(folder: Path, profile: str = "default") -> list[str]:
    """What the report in `folder` lacks, one line each."""
    tables = [table for study in load_studies() if profile not in study.on_request_in for table in study.tables]
    # The smoke profile exists to try every table.
    if profile != "smoke":
        tables = [table for table in tables if not _left_out_by_profile(folder, table)]
    found = []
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
