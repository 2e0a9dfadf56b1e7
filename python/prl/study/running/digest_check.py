"""Whether a quick run reproduced: its records' digests against those that its plan expects."""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from prl.study.running.freshness import RecordError, read_json, read_run_record


@dataclass(frozen=True)
class Mismatch:
    cell: str
    command: str
    digest: str
    expected: str  # empty if no digest is stored for the run's options


@dataclass
class DigestCheck:
    matched: int = 0
    differing: list[Mismatch] = field(default_factory=list)
    excused: Counter[str] = field(default_factory=Counter)  # runs that differ, by the reason why they may
    unchecked: Counter[str] = field(default_factory=Counter)  # all other runs, by the reason
    failed: int = 0  # runs that ended with an error, or were skipped after one

    @property
    def passed(self) -> bool:
        has_results = bool(self.matched or self.excused)
        return has_results and not self.differing and not self.failed

    @property
    def first_mismatches(self) -> list[Mismatch]:
        """The first mismatch of each configuration."""
        first: dict[str, Mismatch] = {}
        for mismatch in self.differing:
            first.setdefault(mismatch.cell, mismatch)
        return list(first.values())


def learns_on_gpu(cell: dict[str, Any]) -> bool:
    """`cell` is a configuration's entry in the plan."""
    return bool(cell.get("only_with_gpu")) or cell.get("options", {}).get("device") == "cuda"


def _check_equivalent_runs(check: DigestCheck, runs: list[dict[str, Any]]) -> None:
    """Checks runs that share a serial equivalent. If the platform excuses another digest, they must still agree."""
    stored = runs[0]["expected"]
    digests = Counter(run["digest"] for run in runs)
    is_excused = bool(stored["may_differ"]) and stored["digest"] not in digests
    expected = digests.most_common(1)[0][0] if is_excused else stored["digest"]
    for run in runs:
        if run["digest"] != expected:
            check.differing.append(Mismatch(run["cell"], run["command"], run["digest"], expected))
        elif is_excused:
            check.excused[stored["may_differ"]] += 1
        else:
            check.matched += 1


def check_digests(records: Path) -> DigestCheck:
    """Raises RecordError for a damaged plan or record."""
    plan = read_json(records / "plan.json", "plan")
    stale = {cell for origin in plan.get("stale", ()) for cell in origin["cells"]}
    # A GPU has its own rounding, drivers and memory, so its rows decide nothing, not even by failing.
    gpu_cells = {name for name, cell in plan["cells"].items() if learns_on_gpu(cell)}
    gpu_records = {run["record"] for run in plan["runs"] if run["cell"] in gpu_cells}
    check = DigestCheck(failed=len(plan["failures"].keys() - gpu_records))
    check.unchecked["for the comparison with the GPU, which rounds differently"] = len(gpu_records)
    check.unchecked["that the time limit left out, which the same command would add"] = plan.get("postponed", 0)
    by_serial_run = defaultdict(list)
    for run in plan["runs"]:
        path = records / run["record"]
        if run["record"] in plan["failures"] or run["record"] in gpu_records:
            continue
        if run["cell"] in stale or not path.is_file():
            check.unchecked["that this build has yet to measure"] += 1
        elif not run.get("expected"):
            check.unchecked["with asynchronous workers, whose result is not fixed"] += 1
        elif lacking := {"serial", "digest", "may_differ"} - run["expected"].keys():
            raise RecordError(f"{records}/plan.json is damaged (a run's `expected` lacks {min(lacking)})")
        elif "reused" in (record := read_run_record(path)):
            check.unchecked["that were taken over from stored results"] += 1
        else:
            digest = record.get("parameters_digest", "none")
            by_serial_run[run["expected"]["serial"]].append({**run, "digest": digest})
    for runs in by_serial_run.values():
        _check_equivalent_runs(check, runs)
    return check
