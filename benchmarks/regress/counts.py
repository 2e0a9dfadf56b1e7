"""Counts of two commits held against each other, or one's against the file that it declares them in.

  bytes, messages, steps, updates, allocations   equal, or it is a regression: fewer is a change of what is done, too
  instructions                                   at most 2 % more
  peak memory                                    at most 10 % or 3 MiB more

counts.json beside this file is what the commit says its counts are. A change that is meant changes the file as well
(`python -m benchmarks.regress --write-counts`), where the review sees it: what differs from the base and is as
declared is shown and not red. Allocations can't be declared: the hot loops have none. Instructions depend on compiler
and processor, so they are in no file and are compared between two builds only.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from benchmarks.regress.loop_counts import MOST_ALLOCATIONS
from benchmarks.regress.verdicts import FASTER, GONE, NEW, NOT_SLOWER, SLOWER, Finding
from prl.input_file import load_json
from prl.launcher import BenchmarkError
from prl.study.running.freshness import write_json

EXPECTED = Path(__file__).with_name("counts.json")
INSTRUCTIONS_LIMIT = 0.02
MEMORY_LIMIT = 0.1
_MEMORY_SLACK_BYTES = 3 * 2**20  # A huge page comes and goes with the addresses that a run is given.
_KIND = "expected counts"


@dataclass(frozen=True)
class CountRow:
    """`base` or `head` is None where that side has no such count."""

    name: str
    base: float | None
    head: float | None
    red: bool
    remark: str


def read_expected(path: Path | None = None) -> dict[str, int]:
    """From EXPECTED where None. Raises BenchmarkError."""
    path = path or EXPECTED
    try:
        document = load_json(path)
        if document["kind"] != _KIND:
            raise KeyError("kind")
        return {str(name): int(value) for name, value in document["counts"].items()}
    except FileNotFoundError as error:
        raise BenchmarkError(f"{path} is missing: write it with --write-counts") from error
    except (KeyError, ValueError, TypeError, AttributeError) as error:
        raise BenchmarkError(
            f"{path} is no file of expected counts ({error!r}): write it anew with --write-counts"
        ) from error


def write_expected(counts: Mapping[str, int], path: Path | None = None) -> None:
    """Into EXPECTED where None. Raises BenchmarkError where a hot loop allocates."""
    allocating = [name for name in counts if _is_allocation(name) and counts[name] > MOST_ALLOCATIONS]
    if allocating:
        raise BenchmarkError(f"hot loops must not allocate, but these do: {', '.join(allocating)}")
    write_json(path or EXPECTED, {"schema_version": 1, "kind": _KIND, "counts": dict(counts)})


def _is_allocation(name: str) -> bool:
    return name.startswith("allocations: ")


def is_cost(name: str) -> bool:
    """Whether less of this count is better. Any other has to stay as declared."""
    return name.startswith(("instructions: ", "peak memory: "))


def _most_allowed(name: str, cost: float) -> float:
    if name.startswith("instructions: "):
        return cost * (1 + INSTRUCTIONS_LIMIT)
    return cost + max(cost * MEMORY_LIMIT, _MEMORY_SLACK_BYTES)


def cost_findings(base: Mapping[str, float], head: Mapping[str, float]) -> list[Finding]:
    """Of the instructions and peak memory of either side."""
    findings = [Finding(name, GONE, "only the base has it") for name in base if is_cost(name) and name not in head]
    for name in filter(is_cost, head):
        if not base.get(name):
            findings.append(Finding(name, NEW, "only head has it"))
            continue
        verdict = NOT_SLOWER
        if head[name] > _most_allowed(name, base[name]):
            verdict = SLOWER
        elif base[name] > _most_allowed(name, head[name]):
            verdict = FASTER
        change = f"{100 * (head[name] / base[name] - 1):+.1f} %"
        unit = "instructions" if name.startswith("instructions: ") else "bytes"
        detail = f"{change}, from {base[name]:,.0f} to {head[name]:,.0f} {unit}"
        findings.append(Finding(name, verdict, detail, head[name] / base[name]))
    return findings


def _judge(name: str, base: float | None, head: float | None, declared: Mapping[str, int] | None) -> CountRow | None:
    """None where there is nothing to say."""
    if _is_allocation(name) and head is not None and head > MOST_ALLOCATIONS:
        return CountRow(name, base, head, True, "a hot loop allocates")
    if declared and head is not None and base in (None, head) and declared.get(name, head) != head:
        return CountRow(name, base, head, True, f"declared as {declared[name]:,}")
    if base is None:
        return CountRow(name, base, head, False, "new")
    if is_cost(name):
        if head is None or head <= _most_allowed(name, base):
            return None
        return CountRow(name, base, head, True, f"{100 * (head / base - 1):+.1f} %")
    if head == base:
        return None
    meant = declared is not None and declared.get(name) == head
    if head is None:
        return CountRow(name, base, head, not meant, "gone, as declared" if meant else "gone")
    return CountRow(name, base, head, not meant, "as declared" if meant else "changed")


def compare_counts(
    base: Mapping[str, float], head: Mapping[str, float], declared: Mapping[str, int] | None = None
) -> list[CountRow]:
    """Rows that differ, and allocations of hot loops. `declared`: what head's own file says, None where that is the
    base."""
    names = [*base, *(name for name in head if name not in base)]
    rows = (_judge(name, base.get(name), head.get(name), declared) for name in names)
    return [row for row in rows if row is not None]
