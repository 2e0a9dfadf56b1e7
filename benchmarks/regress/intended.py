"""Slowdowns that are accepted and benchmarks that were redefined, as a tree declares them in intended.toml."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

from benchmarks.regress.verdicts import ACCEPTED
from prl.input_file import SETTINGS, load_toml
from prl.launcher import BenchmarkError

FILE = Path("benchmarks/regress/intended.toml")
REDEFINED = "redefined"


@dataclass(frozen=True)
class Intention:
    kind: str
    rows: str
    reason: str
    at_most: float | None = None  # the largest accepted slowdown, in per cent; None: any

    def covers(self, name: str) -> bool:
        return fnmatchcase(name, self.rows)

    def allows(self, ratio: float | None) -> bool:
        """Whether head may cost `ratio` times as much as the base. A row without a ratio is above every limit."""
        return self.at_most is None or (ratio is not None and ratio <= 1 + self.at_most / 100)


def _is_entry(entry: object) -> bool:
    if not isinstance(entry, dict) or set(entry) - {"at_most"} != {"rows", "reason"}:
        return False
    return all(isinstance(text, str) and text.strip() for text in (entry["rows"], entry["reason"]))


def read_intended(source: Path) -> list[Intention]:
    """The entries of the tree at `source`, or none if it is too old to have the file. Raises BenchmarkError."""
    path = source / FILE
    try:
        document = load_toml(path, SETTINGS)
    except FileNotFoundError:
        return []
    except ValueError as error:
        raise BenchmarkError(f"{path}: {error}") from error
    intentions = []
    for kind, entries in document.items():
        if kind not in (ACCEPTED, REDEFINED) or not isinstance(entries, list):
            raise BenchmarkError(f"{path} has '{kind}', where [[{ACCEPTED}]] or [[{REDEFINED}]] is expected")
        if not all(map(_is_entry, entries)):
            raise BenchmarkError(f"{path}: each [[{kind}]] needs the two texts `rows` and `reason`, and no unknown key")
        for limit in (entry["at_most"] for entry in entries if "at_most" in entry):
            if kind != ACCEPTED or type(limit) not in (int, float) or not 0 < limit < math.inf:
                raise BenchmarkError(f"{path}: `at_most` is for [[{ACCEPTED}]], and takes per cent above 0, such as 20")
        intentions += [Intention(kind, **entry) for entry in entries]
    return intentions


def _added(before: list[Intention], after: list[Intention]) -> list[Intention]:
    """The entries that `after` adds. An earlier entry cancels one of the same kind and rows, whatever its reason."""
    earlier = Counter((entry.kind, entry.rows) for entry in before)
    added = []
    for entry in sorted(after, key=lambda entry: entry not in before):
        earlier[entry.kind, entry.rows] -= 1
        if earlier[entry.kind, entry.rows] < 0:
            added.append(entry)
    return added


def in_force(base: list[Intention], head: list[Intention]) -> list[Intention]:
    """The entries that apply: head's new ones, and redefinitions that only the base has, if it is the newer side."""
    return _added(base, head) + [entry for entry in _added(head, base) if entry.kind == REDEFINED]


def parse_acceptance(text: str) -> Intention:
    """Parses a value of --accept. Raises BenchmarkError."""
    rows, _, reason = text.partition("=")
    if not rows.strip() or not reason.strip():
        raise BenchmarkError(f"--accept '{text}' needs rows and a reason, such as 'returns/gae/*=checks for NaN'")
    if "<" not in rows:
        return Intention(ACCEPTED, rows.strip(), reason.strip())
    limited = re.fullmatch(r"([^<]+)<\s*(\d*\.?\d+)\s*%?\s*", rows)
    if limited is None or float(limited[2]) == 0:
        raise BenchmarkError(f"--accept '{text}' needs per cent above 0 after '<', as in 'returns/gae/*<20%=why'")
    return Intention(ACCEPTED, limited[1].strip(), reason.strip(), float(limited[2]))


def reason_for(name: str, kind: str, intentions: Iterable[Intention]) -> str:
    """The reason of the first entry of that kind that covers the row, or '' if there is none."""
    return next((entry.reason for entry in intentions if entry.kind == kind and entry.covers(name)), "")
