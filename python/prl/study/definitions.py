"""The experiments as data: an entry of a study for each table and each claim, read before anything is run."""

from __future__ import annotations

import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from prl.suite import SUITE

FOLDER = SUITE / "experiments"

# A step costs nothing, burns processor time, or blocks.
REGIMES = ("as_is", "busy", "wait")
REGIME_NAMES = {"as_is": "native cost", "busy": "CPU-bound", "wait": "blocking"}


@dataclass(frozen=True)
class Row:
    """A row of a table: the cell that is measured for it and the document's row that it is held against."""

    label: str
    cell: str
    document: tuple[Any, ...] = ()
    baseline: bool = False
    regimes: tuple[str, ...] = REGIMES


@dataclass(frozen=True)
class Experiment:
    """A table or a claim. `quantity`, `line` and `setting` are in words; what the code needs stands in `parameters`."""

    id: str
    quantity: str
    line: str
    setting: str
    decides: str = ""
    rows: tuple[Row, ...] = ()
    parameters: dict[str, Any] = field(default_factory=dict)
    summary: str = ""  # a claim in a few words, for the first page
    controls: str = ""  # what is equal in the rows that are compared, and what is not
    depends_on_machine: bool = False


def _row(data: dict[str, Any]) -> Row:
    return Row(
        label=data["label"],
        cell=data["cell"],
        document=tuple(data.get("document", ())),
        baseline=data.get("baseline", False),
        regimes=tuple(data.get("regimes", REGIMES)),
    )


def experiment_of(data: dict[str, Any]) -> Experiment:
    return Experiment(
        id=data["id"],
        quantity=data["quantity"],
        line=data["line"],
        setting=data["setting"],
        decides=data.get("decides", ""),
        rows=tuple(_row(row) for row in data.get("row", ())),
        parameters=data.get("parameters", {}),
        summary=data.get("summary", ""),
        controls=data.get("controls", ""),
        depends_on_machine=data.get("depends_on_machine", False),
    )


def load_experiments(folder: Path = FOLDER) -> dict[str, Experiment]:
    """Every study's experiments, by id."""
    entries = []
    for path in sorted(folder.glob("studies/*.toml")):
        entries += tomllib.loads(path.read_text(encoding="utf-8-sig")).get("experiment", [])
    experiments = [experiment_of(entry) for entry in entries]
    return {experiment.id: experiment for experiment in experiments}
