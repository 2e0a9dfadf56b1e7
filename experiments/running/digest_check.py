"""Whether a quick run reproduced: its records' digests against those that its plan expects."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from experiments.running.freshness import read_json, read_run_record


@dataclass
class DigestCheck:
    matched: int = 0
    differing: list[dict[str, Any]] = field(default_factory=list)  # entries of the plan's runs, with their `digest`
    unfinished: int = 0
    postponed: int = 0  # runs that the time limit left out
    excused: Counter[str] = field(default_factory=Counter)  # runs that differ, by the reason why they may
    asynchronous: int = 0

    @property
    def verdict(self) -> str:
        checked = self.matched + len(self.differing)
        if not checked:
            return "No run could be compared with the expected parameters."
        return f"{self.matched} of {checked} runs ended with the expected parameters."

    @property
    def remarks(self) -> list[str]:
        """A sentence for each kind of run that the verdict does not count."""
        sentences = [f"{count} runs cannot match here: {reason}." for reason, count in self.excused.items()]
        if self.asynchronous:
            sentences.append(f"The {self.asynchronous} asynchronous runs have no fixed result, and are not checked.")
        if self.unfinished:
            sentences.append(f"{self.unfinished} planned runs have no record from this build.")
        if self.postponed:
            sentences.append(f"The time limit left out {self.postponed} runs, which the same command would add.")
        return sentences

    @property
    def differences(self) -> list[str]:
        """A sentence for the first differing run of each configuration."""
        first = {run["cell"]: run for run in reversed(self.differing)}
        return [
            f"{cell} ended with the digest {run['digest']}, and {run['expected']['digest']} was expected."
            for cell, run in sorted(first.items())
        ]


def check_digests(records: Path) -> DigestCheck:
    """Raises RecordError for a damaged record."""
    plan = read_json(records / "plan.json", "plan")
    stale = {cell for origin in plan.get("stale", ()) for cell in origin["cells"]}
    check = DigestCheck(postponed=plan.get("postponed", 0))
    for run in plan["runs"]:
        path = records / run["record"]
        if run["cell"] in stale or not path.is_file():
            check.unfinished += 1
            continue
        expected = run.get("expected")
        digest = read_run_record(path).get("parameters_digest")
        if not expected:
            check.asynchronous += 1
        elif digest == expected["digest"]:
            check.matched += 1
        elif expected["may_differ"]:
            check.excused[expected["may_differ"]] += 1
        else:
            check.differing.append({**run, "digest": digest})
    return check
