"""Packs a quick run or one study into a small archive that can be shared, without host names, user names or paths."""

from __future__ import annotations

import json
import shlex
from dataclasses import asdict
from pathlib import Path
from typing import Any

from prl.redaction import redacted
from prl.study.machine import gpu
from prl.study.running.archive_file import write_archive
from prl.study.running.freshness import read_json
from prl.thread_traits import traits_of
from tools.reference import compact, names_in, plan_of_study

FILE_NAME = "packed.tar.xz"
# Diagnostics and the distances between cores make most of a record's size, and warnings may quote paths.
_LEFT_OUT = ("diagnostics", "cores", "warnings")
_KEPT_OF_ACCOUNTING = ("rounds", "ideal_speedup", "shares", "thread_gradient_bytes")
_FAILED = "the run failed, and the packed run leaves out its message"


def _short_accounting(record: dict[str, Any]) -> dict[str, Any]:
    """What the losses need. The threads' traits stand for their times."""
    accounting = {key: record["accounting"][key] for key in _KEPT_OF_ACCOUNTING}
    accounting["traits"] = asdict(traits_of(record))
    if cpu_seconds := record["accounting"].get("cpu_seconds"):
        accounting["cpu_seconds"] = [max(cpu_seconds)]
    return accounting


def _shared_record(record: dict[str, Any]) -> dict[str, Any]:
    shared = {key: value for key, value in record.items() if key not in _LEFT_OUT}
    shared["seconds"] = {**record["seconds"], "workers": []}
    if record.get("accounting"):
        shared["accounting"] = _short_accounting(record)
    # The program's path is the first word, and the record's path follows --record.
    _, *words = shlex.split(record["command"].partition(" --record")[0])
    shared["command"] = shlex.join(["prl", *words])
    return shared


def pack(records: Path, archive: Path, study: str = "") -> None:
    """Writes the plan and its records, or only a study's, into `archive`. Raises RecordError for a damaged plan."""
    plan = read_json(records / "plan.json", "plan")
    names = names_in(plan, records)
    if study:
        plan = plan_of_study(plan, study)
        of_study = {run["record"] for run in plan["runs"]}
        names = [name for name in names if name in of_study or name == gpu.FILE_NAME]
    plan["failures"] = dict.fromkeys(plan["failures"], _FAILED)
    # The comparisons are left out, since the study files declare them for all records.
    del plan["comparisons"]
    for entry in plan.get("studies", {}).values():
        entry["file"] = Path(entry["file"]).name
    documents = {"plan.json": plan}
    for name in names:
        document = json.loads((records / name).read_text(encoding="utf-8"))
        documents[name] = _shared_record(document) if document.get("kind") == "train" else document
    documents = {name: redacted(document) for name, document in documents.items()}
    files = {name: compact(document) + "\n" for name, document in documents.items()}
    if gpu.FILE_NAME in files:
        # The report reads gpu.sh's document as plain JSON.
        files[gpu.FILE_NAME] = json.dumps(documents[gpu.FILE_NAME]) + "\n"
    write_archive(archive, files)
