"""The documents' own figures, from documents.toml. Nothing of them is typed anywhere else."""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from prl.input_file import load_toml
from prl.suite import SUITE

FOLDER = SUITE / "experiments"


@dataclass(frozen=True)
class Documents:
    titles: dict[str, str]
    tables: dict[str, dict[str, Any]]
    names: dict[str, str] = field(default_factory=dict)

    def row(self, table: str, *key: Any) -> dict[str, Any]:
        """The row of `table` whose first columns equal `key`, as {column: figure}. KeyError if there is none."""
        columns = self.tables[table]["columns"]
        for row in self.tables[table]["rows"]:
            if tuple(row[: len(key)]) == key:
                return dict(zip(columns, row, strict=True))
        raise KeyError(f"documents.toml: {table} has no row {key}")

    def rows(self, table: str) -> list[dict[str, Any]]:
        columns = self.tables[table]["columns"]
        return [dict(zip(columns, row, strict=True)) for row in self.tables[table]["rows"]]


def load_documents(path: Path = FOLDER / "documents.toml") -> Documents:
    data = load_toml(path)
    return Documents(
        titles=data["documents"],
        tables={table["id"]: table for table in data["table"]},
        names=data.get("names", {}),
    )
