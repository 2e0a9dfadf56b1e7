"""Writes a report's files into its folder."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from prl.output_file import replace_file
from prl.own_files import check_own, is_own


def json_bytes(document: Mapping[str, Any]) -> bytes:
    return (json.dumps(document, indent=1, sort_keys=True) + "\n").encode()


def write_files(output: Path, files: Mapping[str, bytes]) -> None:
    """Raises ValueError, and writes nothing, if a name belongs to a user's file or leads out of the folder."""
    pages = list(filter(is_own, [*output.glob("*.html"), *output.glob("studies/*.html")]))
    earlier_report = pages[0] if pages else output / "estimates.json"
    for name, content in files.items():
        path = output / name
        if ".." in Path(name).parts:
            raise ValueError(f"{name} is no name for a file of the report")
        if not path.is_file() or path.read_bytes() == content:
            continue
        companions = []
        if path.suffix in (".md", ".csv"):
            companion = path.with_suffix(".html") if pages and path.suffix == ".md" else earlier_report
            companions = [companion, output / "records/plan.tar.xz"]  # Git has no HTML of a stored report.
        check_own(path, *companions, note=". The records of the runs are kept.")
    for name, content in files.items():
        (output / name).parent.mkdir(parents=True, exist_ok=True)
        replace_file(output / name, content)
