"""Lists the figures and verdicts that differ between two result folders.

    python -m plots.difference results/reference/amd-epyc-avx2-2-cores results/default

Both are judged from their records by today's criteria. Figures differ when their 95 % intervals do not overlap, or,
without intervals, by more than 10 %. Exit status: 0; 2 for missing, torn or foreign records.
"""

from __future__ import annotations

import argparse
import math
import re
import sys
from collections import Counter
from pathlib import Path
from typing import Any

from plots.material import gather
from plots.render.blocks import Row, Table
from plots.render.terminal import render_table
from plots.render.text import literal, plain
from plots.verdict_data import verdict_data

Entry = dict[str, Any]
_TOLERANCE = 0.1


def figures_differ(a: Entry, b: Entry) -> bool:
    if a["low"] is not None and b["low"] is not None:
        # An upper end beyond the step budget is not known.
        ends = [math.inf if one["high"] is None else one["high"] for one in (a, b)]
        return bool(max(a["low"], b["low"]) > min(ends))
    if a["value"] is None or b["value"] is None:
        return bool(a["shown"] != b["shown"])
    return not math.isclose(a["value"], b["value"], rel_tol=_TOLERANCE)


def _figures(data: Entry) -> dict[tuple[str, int], Entry]:
    """Labels of evidence may hold measured numbers, so its key is the label without them and its position."""
    found = {(figure["what"], 0): figure for figure in data["figures"]}
    seen: Counter[str] = Counter()
    for claim in data["claims"]:
        for one in claim["evidence"]:
            key = claim["id"] + one["where"] + re.sub(r"[-\d.,]+", "", one["what"])
            seen[key] += 1
            found[key, seen[key]] = {**claim, **one, "what": f"{one['where']}: {one['what']}"}
    return {key: one for key, one in found.items() if one["n"]}


def _table(name: str, pairs: list[tuple[Entry, Entry]], field: str) -> Table:
    rows = tuple(
        Row((a["id"], a.get("what", "the claim"), a[field], b[field], "yes" if a["depends_on_machine"] else "no"))
        for a, b in pairs
    )
    return Table(name, f"{len(rows)} differ", ("id", "what", "A", "B", "machine-dependent"), rows)


def differences(a: Entry, b: Entry) -> list[Table]:
    judged = [{(one["id"], one.get("what")): one for one in (*data["figures"], *data["claims"])} for data in (a, b)]
    verdicts, figures = (
        [(one, second[key]) for key, one in first.items() if key in second]
        for first, second in (judged, [_figures(a), _figures(b)])
    )
    return [
        _table("verdicts", [(one, other) for one, other in verdicts if one["verdict"] != other["verdict"]], "verdict"),
        _table("figures", [pair for pair in figures if figures_differ(*pair)], "shown"),
    ]


def records_in(folder: Path) -> Path:
    """A result folder's records, or the folder itself if it is one of records."""
    return folder / "records" if any((folder / name).exists() for name in ("records", "records.tar.xz")) else folder


def main(arguments: list[str] | None = None) -> int:
    parser = argparse.ArgumentParser(
        prog="plots.difference", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folders", nargs=2, type=Path, metavar="FOLDER")
    folders = parser.parse_args(arguments).folders
    try:
        a, b = (verdict_data(gather(records_in(folder)), {}) for folder in folders)
    except (ValueError, OSError) as error:
        print(f"plots.difference: {error}", file=sys.stderr)
        return 2
    for name, folder, data in zip("AB", folders, (a, b), strict=True):
        machine = f"{data['machine']['cpu']}, {data['machine']['usable_cores']} cores"
        commit = data["build"].get("commit", "unknown")[:8]
        print(plain(literal(f"{name}: {folder} ({machine}, profile {data['profile']}, commit {commit})")))
    for table in differences(a, b):
        print("\n" + (render_table(table) if table.rows else f"No {table.id} differ."))
    if alone := len(_figures(a).keys() ^ _figures(b).keys()):
        print(f"\n{alone} figures are in only one of the folders.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
