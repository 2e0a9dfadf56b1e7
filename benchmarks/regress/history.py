"""What each commit's benchmarks took on one machine: results/history/MACHINE.jsonl, one line a run, oldest first.

A line is a JSON object:

  schema_version   1
  commit           whole hash of what was measured; only commits have lines, never a modified tree
  commit_date      when it was committed, ISO 8601
  date             when it was measured, ISO 8601
  machine          cpu, usable_cores, instruction_set, caches
  compiler, flags  that built it
  rounds           fresh processes that a median is over
  busy             whether the machine did other things, too (machine_load.py)
  medians_seconds  of an iteration, by benchmark
  base             its commit, and its medians_seconds in the same rounds: none of a record; older lines lack it

Lines are compared with care: the machine drifts between runs, by more than most commits change. `make regress` measures
both sides in one run instead; this shows the long way. benchmarks/regress/history_figure.py draws it.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from benchmarks.regress.revisions import ROOT
from prl.input_file import RESULT, parse_json, read_text
from prl.launcher import BenchmarkError
from prl.study.running.freshness import write_whole

SCHEMA_VERSION = 1
FOLDER = ROOT / "results" / "history"


def file_of(machine: Mapping[str, Any], folder: Path = FOLDER) -> Path:
    """Machines whose lines can be compared share a file."""
    words = f"{machine['cpu']} {machine['instruction_set']} {machine['usable_cores']} cores"
    if caches := machine.get("caches"):  # hosts give many processors one name; lines from before caches were kept have none
        words += "".join(f" {size // 1024}" for size in caches.values()) + " kib"
    return folder / (re.sub(r"[^a-z0-9]+", "-", words.lower()).strip("-") + ".jsonl")


def read_history(path: Path) -> list[dict[str, Any]]:
    """Raises BenchmarkError."""
    try:
        text = read_text(path, RESULT)
    except OSError as error:
        raise BenchmarkError(f"{path}: {error.strerror}; `make regress HISTORY=1` writes it") from error
    except UnicodeError as error:
        raise BenchmarkError(f"{path} is no history ({error})") from error
    lines = []
    for number, line in enumerate(text.splitlines(), 1):
        try:
            entry = parse_json(line, f"{path}, line {number},")
            if entry["schema_version"] != SCHEMA_VERSION or not entry["medians_seconds"]:
                raise KeyError("schema_version")
        except (ValueError, KeyError, TypeError) as error:
            raise BenchmarkError(f"{path}, line {number}, is no line of a history ({error!r})") from error
        lines.append(entry)
    return lines


def append_line(path: Path, entry: Mapping[str, Any]) -> None:
    """Raises BenchmarkError where the file is torn."""
    path.parent.mkdir(parents=True, exist_ok=True)
    before = read_text(path, RESULT) if path.exists() else ""
    if before:
        read_history(path)
    line = json.dumps({"schema_version": SCHEMA_VERSION, **entry}, sort_keys=True)
    write_whole(path, before + ("" if before.endswith("\n") or not before else "\n") + line + "\n")
