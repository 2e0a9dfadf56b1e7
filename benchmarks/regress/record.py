"""A run of the check as one JSON document: every sample, so that tables are made again and another run can take it as
its base."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from benchmarks.regress.intended import Intention
from benchmarks.regress.verdicts import NOT_RUN, NOT_SLOWER, SAME_CODE, Finding
from prl.input_file import load_json
from prl.launcher import BenchmarkError
from prl.redaction import Redaction, rewritten
from prl.study.running.freshness import write_json

SCHEMA_VERSION = 2  # Version 1 has timings of every row, and none of the fields from `findings` on.
KIND = "regression check"


@dataclass(frozen=True)
class SavedBase:
    """What another run needs of a record: head's seconds by benchmark and round, counts, and whose they are."""

    commit: str
    machine: Mapping[str, Any]
    seconds: Mapping[str, Sequence[float]]
    counts: Mapping[str, float]
    intended: Sequence[Intention] = ()
    untimed: Sequence[str] = ()  # rows that had the same code as that check's base
    same_as: str = ""  # that check's base, if all of its rows had the same code there
    pattern: str | None = None  # that check's filter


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
    findings: list[Finding] = field(default_factory=list)
    steps_to_target: dict[str, dict[str, list[float | None]]] = field(default_factory=dict)  # by task and side
    intended: list[Intention] = field(default_factory=list)  # all that head declares
    seconds: float = 0.0  # that the check took, once both sides were built


def write_record(path: Path, check: Check) -> None:
    document = rewritten(asdict(check), Redaction().without_paths)
    document["setting"] |= {key: value for key, value in check.setting.items() if key == "filter"}  # a regex is no path
    write_json(path, {"schema_version": SCHEMA_VERSION, "kind": KIND, **document})


def read_record(path: Path) -> dict[str, Any]:
    """Raises BenchmarkError."""
    try:
        document = load_json(path)
    except OSError as error:
        raise BenchmarkError(f"--base {path}: {error.strerror}") from error
    except ValueError as error:
        raise BenchmarkError(f"--base {path} is torn or no record ({error})") from error
    if not isinstance(document, dict) or document.get("kind") != KIND:
        raise BenchmarkError(f"--base {path} is a foreign file: expected a JSON record of kind '{KIND}'")
    if document.get("schema_version") not in (1, SCHEMA_VERSION):
        raise BenchmarkError(f"--base {path} has schema {document.get('schema_version')!r}, expected 1 or {SCHEMA_VERSION}")
    return document


def read_base(path: Path) -> SavedBase:
    """Head's side of a record. Raises BenchmarkError."""
    document = read_record(path)
    try:
        seconds = {name: [pair[-1] for pair in rounds] for name, rounds in document["first"].items()}
        head = document["head"]
        intended = [Intention(**entry) for entry in document.get("intended", [])]
        untimed = [row["name"] for row in document.get("findings", []) if row["verdict"] == SAME_CODE]
        verdicts = {row["verdict"] for row in document.get("findings", [])}
        all_same = untimed and not seconds and verdicts <= {SAME_CODE, NOT_SLOWER, NOT_RUN}
        same_as = document["base"]["commit"] if all_same else ""
        pattern = document.get("setting", {}).get("filter")
        counts = document["counts"].get("head", {})
        return SavedBase(head["commit"], head["machine"], seconds, counts, intended, untimed, same_as, pattern)
    except (KeyError, IndexError, AttributeError, TypeError) as error:
        raise BenchmarkError(f"--base {path} lacks what a base needs ({error!r}): make it anew") from error
