"""Which record belongs to which run, and whether it may be kept.

A record's file name is readable and ends in a hash of everything that decides its content: arguments, compiled
sources, flags, compiler, libraries, instruction set, processor and its caches, and the files and packages that the run
reads (inputs.py). A changed one gives another name, so the old record is not found and the run is repeated.

A record is damaged if it is cut off, or if a field that the report reads has the wrong type. `make reproduce` measures
it again, while `make plots` names it and stops. A damaged record that is also stale is named and left out.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
from collections.abc import Container, Iterable
from pathlib import Path
from typing import Any

from prl.errors import Error
from prl.input_file import chunks_of
from prl.measuring.load_guard import ignores_load
from prl.output_file import replace_file
from prl.records import load_record
from prl.study.running.field_types import wrong_field
from prl.study.running.unsound import disturbed_by, lost_a_worker

_HASH_LENGTH = 10


class RecordError(ValueError):
    """One line that names the file and says what is wrong with it."""


def record_name(cell: str, replicate: int, arguments: list[str], identity: dict[str, Any]) -> str:
    canonical = json.dumps({"arguments": arguments, **identity}, sort_keys=True, separators=(",", ":"))
    digest = hashlib.sha256(canonical.encode()).hexdigest()[:_HASH_LENGTH]
    return f"{cell}.{replicate}-{digest}.json"


def digest_of_sources(root: Path, patterns: Iterable[str]) -> str:
    """Of files that a record depends on and the build's own digest leaves out: that one covers the runner's sources alone.
    A pattern may hold *. Raises ValueError for one that matches no file, since its records would never go stale."""
    digest = hashlib.sha256()
    for pattern in patterns:
        paths = [] if os.path.isabs(pattern) else sorted(path for path in root.glob(pattern) if path.is_file())
        if not paths:
            raise ValueError(f"the sources pattern '{pattern}' matches no file below {root}")
        for path in paths:
            for chunk in chunks_of(path):
                digest.update(chunk)
    return digest.hexdigest()


def read_json(path: Path, kind: str) -> dict[str, Any]:
    """The document in `path`. Raises RecordError unless it is a whole one of this kind, with fields of the right types."""
    if not path.exists():
        raise RecordError(f"{path} is missing")
    if not path.is_file():  # a pipe would be waited for without end
        raise RecordError(f"{path} is a folder, a pipe or a device: expected a JSON record of kind '{kind}'")
    try:
        data = load_record(path)
    except Error as error:
        raise RecordError(str(error)) from error
    if data["kind"] != kind:
        raise RecordError(f"{path} is a foreign file: expected a JSON record of kind '{kind}'")
    if fault := wrong_field(data, kind):
        raise RecordError(f"{path} is damaged ({fault})")
    return data


def read_run_record(path: Path) -> dict[str, Any]:
    """A run's record. Raises RecordError if it is torn, foreign or was interrupted."""
    record = read_json(path, "train")
    timings = () if "reused" in record else ("steps_per_second", "seconds")
    missing = [key for key in ("configuration", "provenance", "machine", *timings) if key not in record]
    if missing:
        raise RecordError(f"{path} lacks {', '.join(missing)}: no record of the runner")
    if record.get("interrupted"):
        raise RecordError(f"{path} is of an interrupted run")
    return record


def read_measurement(path: Path, kind: str) -> dict[str, Any]:
    """The record of a run, by whichever program. Raises RecordError."""
    if kind == "train":
        return read_run_record(path)
    record = read_json(path, kind)
    missing = [key for key in ("provenance", "machine") if key not in record]
    if missing:
        raise RecordError(f"{path} lacks {', '.join(missing)}: it does not say where it comes from")
    return record


def check_provenance(path: Path, record: dict[str, Any], identity: dict[str, Any]) -> None:
    """Raises RecordError if the record says that it comes from other sources or another machine than its name."""
    record = record.get("reused", record)  # A run that was taken over is named after the build that checked it.
    said = (("provenance", "source_digest"), ("provenance", "instruction_set"), ("machine", "cpu"), ("machine", "caches"))
    for place, key in said:
        if record.get(place, {}).get(key) != identity[key]:
            raise RecordError(f"{path} comes from another {'build' if place == 'provenance' else 'machine'}")


def is_fresh(path: Path, identity: dict[str, Any], kind: str = "train") -> bool:
    """Whether the run need not be repeated. Raises RecordError for a file that stands there and is no such record."""
    if not path.exists():
        return False
    record = read_measurement(path, kind)
    check_provenance(path, record, identity)
    return not lost_a_worker(record) and (ignores_load() or not disturbed_by(record))


def remove_stale(path: Path, kept: Container[str] = ()) -> None:
    """Removes the records that `path`, just written, replaces: same cell and replicate, another hash, not `kept`."""
    stem = path.name[: -len("-.json") - _HASH_LENGTH]
    pattern = re.compile(rf"{re.escape(stem)}-[0-9a-f]{{{_HASH_LENGTH}}}\.json")
    for name in filter(pattern.fullmatch, os.listdir(path.parent)):
        if name != path.name and name not in kept:
            path.with_name(name).unlink()


def append_fields(path: Path, fields: dict[str, Any]) -> None:
    """Adds to a record's text, because encoding thousands of rounds again can take longer than training them."""
    members = path.read_text(encoding="utf-8").rstrip().removesuffix("}").rstrip()
    added = json.dumps(fields, indent=1).removeprefix("{")
    path.write_text(f"{members},{added}\n", encoding="utf-8")


def write_json(path: Path, data: dict[str, Any]) -> None:
    write_whole(path, json.dumps(data, indent=1, sort_keys=True) + "\n")


def write_whole(path: Path, content: str | bytes) -> None:
    """replace_file() for text too."""
    replace_file(path, content.encode() if isinstance(content, str) else content)
