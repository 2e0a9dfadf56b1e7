"""Checks that each table which a study names in its `tables` has a measured row in a profile's results.

    python -m tools.check_report --profile smoke

Continuous integration calls it. Exit status: 0, or 1 with a line for each table that is missing.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from prl.report.results import Results
from prl.report.tables import Table
from prl.report.writing import opened
from prl.suite import SUITE


def missing(results: Results) -> list[str]:
    """The tables without a measured row, as 'STUDY: TABLE'. A study that the profile runs only on request may be absent."""
    found = []
    for study in results.studies.values():
        if results.plan["profile"]["name"] in study.file.on_request_in and not study.is_measured:
            continue
        files = {view.id: view.file for view in study.file.views}
        for name in study.file.tables:
            table = study.item(files.get(name, name))
            if not (isinstance(table, Table) and table):
                found.append(f"{study.name}: {name}")
    return found


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(prog="check_report", description=__doc__.splitlines()[0])
    parser.add_argument("--profile", default="smoke", help="the smoke profile runs every table (default)")
    parser.add_argument("--report", type=Path, help="the results folder (default: results/PROFILE)")
    options = parser.parse_args(arguments)
    try:
        with opened(options.report or SUITE / "results" / options.profile) as results:
            faults = [f"no measured row in the table of {table}" for table in missing(results)]
    except ValueError as error:
        faults = [str(error)]
    for fault in faults:
        print(f"check_report: {fault}", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
