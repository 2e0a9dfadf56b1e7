"""Compares a report's CSV files with the headers that a release wrote for the same records."""

import csv
import json
import lzma

from program import ROOT


def changed_headers(report, records, release="fe86b803"):
    """By file, the released header and today's, unless today's only adds columns at the end."""
    released = json.loads(lzma.decompress((ROOT / "tests/stored" / release / "columns.json.xz").read_bytes()))
    changed = {}
    for name, columns in released[records].items():
        path = report / "tables" / name
        today = next(csv.reader(path.read_text(encoding="utf-8").splitlines())) if path.is_file() else []
        if today[: len(columns)] != columns:
            changed[name] = (columns, today)
    return changed
