"""The rows of a folder's estimates.json that can no longer be computed. A redrawing keeps them as they are."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from prl.report.tables import Code, Row, Table
from prl.statistics import ROUGH, Estimate
from prl.study.running.freshness import RecordError, read_json

FILE_NAME = "estimates.json"
Entry = dict[str, Any]  # a row of that file


def _document(folder: Path) -> dict[str, Any]:
    """The folder's estimates.json, which is empty if it is missing or no such file."""
    try:
        document = read_json(folder / FILE_NAME, "estimates")
    except RecordError:
        return {}
    return document | {"estimates": [row for row in document.get("estimates", ()) if "id" in row]}


def _is_of_plan(document: dict[str, Any], plan: dict[str, Any]) -> bool:
    is_same_build = document.get("build") == plan["build"] and document.get("machine") == plan["machine"]
    return bool(is_same_build and document.get("profile") == plan["profile"]["name"])


def earlier_estimates(plan: dict[str, Any], own: Iterable[Path], output: Path | None = None) -> dict[str, Entry]:
    """The rows that were written into the results' `own` folders, or for the same runs into `output`, by id."""
    found: dict[str, Entry] = {}
    if output and _is_of_plan(document := _document(output), plan):
        rows = document.get("estimates", ())
        found = {row["id"]: row for row in rows if all(cell in plan["cells"] for cell in row.get("cells", ()))}
    for document in map(_document, own):
        for row in document.get("estimates", ()):
            found[row["id"]] = row if _is_of_plan(document, plan) else row | {"stale": True}
    return found


def _estimate(row: Entry) -> Estimate:
    figures = []
    for name in ("value", "low", "high"):
        unknown = math.inf if name in row.get("censored", ()) else math.nan
        figures.append(unknown if row.get(name) is None else row[name])
    value, low, high = figures
    return Estimate(value, low, high, row.get("n", 0), row.get("confidence") or ROUGH)


def _remarks(row: Entry) -> str:
    remarks = {
        "failed check or disturbed": row.get("faults"),
        "target not reached": row.get("unreached"),
        "more busy workers than cores": row.get("oversubscribed"),
        "of earlier runs": row.get("stale"),
    }
    basis = [] if row.get("basis", "native") == "native" else [row["basis"]]
    return ", ".join(basis + [remark for remark, applies in remarks.items() if applies])


def carried_over_table(rows: Sequence[Entry], study: str) -> Table:
    lines = []
    for row in rows:
        name = Code(row["id"].removeprefix(f"{study}."))
        lines.append(Row([name, row.get("quantity"), _estimate(row), row.get("n"), _remarks(row)]))
    columns = ["estimate", "quantity", "value", "runs", "remarks"]
    return Table("carried_over", columns, lines, interval_columns=frozenset({"value"}), folder=study)
