"""A run of the check as one JSON document: every sample, so that tables are made again and another run can take it as
its base."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from benchmarks.programs import BenchmarkError
from experiments.running.freshness import write_json

SCHEMA_VERSION = 1
KIND = "regression check"


@dataclass(frozen=True)
class SavedBase:
    """What another run needs of a record: head's seconds by benchmark and round, counts, and whose they are."""

    commit: str
    machine: Mapping[str, Any]
    seconds: Mapping[str, Sequence[float]]
    counts: Mapping[str, float]


@dataclass
class Check:
    """What a run of the check found. `first` and `second` hold [base, head] a round, or [head] beside a record."""

    base: Mapping[str, Any]
    head: Mapping[str, Any]
    setting: Mapping[str, Any]
    first: dict[str, list[list[float]]] = field(default_factory=dict)
    second: dict[str, list[list[float]]] = field(default_factory=dict)
    counts: dict[str, dict[str, float]] = field(default_factory=dict)  # by side
    load: Mapping[str, Any] = field(default_factory=dict)
    regressions: list[str] = field(default_factory=list)


def write_record(path: Path, check: Check) -> None:
    write_json(path, {"schema_version": SCHEMA_VERSION, "kind": KIND, **vars(check)})


def read_record(path: Path) -> dict[str, Any]:
    """Raises BenchmarkError."""
    try:
        document = json.loads(path.read_text(encoding="utf-8"))
    except OSError as error:
        raise BenchmarkError(f"--base {path}: {error.strerror}") from error
    except ValueError as error:
        raise BenchmarkError(f"--base {path} is torn or no record ({error})") from error
    if not isinstance(document, dict) or document.get("kind") != KIND:
        raise BenchmarkError(f"--base {path} is a foreign file: expected a JSON record of kind '{KIND}'")
    if document.get("schema_version") != SCHEMA_VERSION:
        raise BenchmarkError(f"--base {path} has schema {document.get('schema_version')!r}, expected {SCHEMA_VERSION}")
    return document


def read_base(path: Path) -> SavedBase:
    """Head's side of a record. Raises BenchmarkError."""
    document = read_record(path)
    try:
        seconds = {name: [pair[-1] for pair in rounds] for name, rounds in document["first"].items()}
        head = document["head"]
        return SavedBase(head["commit"], head["machine"], seconds, document["counts"].get("head", {}))
    except (KeyError, IndexError, AttributeError) as error:
        raise BenchmarkError(f"--base {path} lacks what a base needs ({error!r}): make it anew") from error
