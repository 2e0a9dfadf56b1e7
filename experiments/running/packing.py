"""Packs a quick run or one study into a small archive that can be shared, without host names, user names or paths."""

from __future__ import annotations

import json
import re
import shlex
from dataclasses import asdict
from pathlib import Path
from typing import Any

from experiments.machine import gpu
from experiments.reference import compact, names_in, plan_of_study, rename_hosts
from experiments.running.archive_file import write_archive
from experiments.running.freshness import read_json
from prl.thread_traits import traits_of

FILE_NAME = "packed.tar.xz"
# Diagnostics and the distances between cores make most of a record's size, and warnings may quote paths.
_LEFT_OUT = ("diagnostics", "cores", "warnings")
_KEPT_OF_ACCOUNTING = ("rounds", "ideal_speedup", "shares", "thread_gradient_bytes")
_FAILED = "the run failed, and the packed run leaves out its message"
_PATH = re.compile(r"(?<![\w.])/[^\s:;,'`]+")

# A user's paths appear in py:FOLDER/FILE:CALLABLE, in KEY=PATH, and in the key `directory` of a study's file.
_FOLDER_OF_CODE = re.compile(r"""(?<![\w.])py:[^:"\n]*/(?=[^:/\n]*\.py:)""")
_PATH_OF_ARGUMENT = re.compile(r"""(\w=['"]?)(?:~|\.\.)?/[^\s'"]+""")
_DIRECTORY = re.compile(r"^directory *=.*\n", re.MULTILINE)


def _without_users_paths(value: Any) -> Any:
    """A copy without the folders of a user's environment, network and study, or the paths in their arguments."""
    if isinstance(value, list):
        return [_without_users_paths(member) for member in value]
    if isinstance(value, dict):
        return {key: _without_users_paths(member) for key, member in value.items()}
    if not isinstance(value, str):
        return value
    text = _FOLDER_OF_CODE.sub("py:", value)
    text = _PATH_OF_ARGUMENT.sub(r"\1PATH", text)
    return _DIRECTORY.sub("", text)


def _without_kernel_names(document: Any) -> None:
    """Cuts kernel releases down to their version, since one may end with the name of whoever built it."""
    if isinstance(document, list):
        for member in document:
            _without_kernel_names(member)
    elif isinstance(document, dict):
        if isinstance(document.get("kernel"), str):
            document["kernel"] = re.sub(r"(\d+\.\d+).*", r"\1", document["kernel"])
        _without_kernel_names(list(document.values()))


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
    plan["unavailable"] = {cell: _PATH.sub("PATH", reason) for cell, reason in plan["unavailable"].items()}
    # The comparisons are left out, since the study files declare them for all records.
    del plan["comparisons"]
    for entry in plan.get("studies", {}).values():
        entry["file"] = Path(entry["file"]).name
    documents = {"plan.json": plan}
    for name in names:
        document = json.loads((records / name).read_text(encoding="utf-8"))
        documents[name] = _shared_record(document) if document.get("kind") == "train" else document
    documents = _without_users_paths(documents)
    aliases: dict[str, str] = {}
    for document in documents.values():
        rename_hosts(document, aliases)
        _without_kernel_names(document)
    files = {name: compact(document) + "\n" for name, document in documents.items()}
    if gpu.FILE_NAME in files:
        # The report reads gpu.sh's document as plain JSON.
        files[gpu.FILE_NAME] = json.dumps(documents[gpu.FILE_NAME]) + "\n"
    write_archive(archive, files)
