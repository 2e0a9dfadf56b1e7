"""Whether all modes ended with the same parameters: only then does one learning curve stand for all of them."""

from __future__ import annotations

from dataclasses import dataclass

from prl.report.records import Record, RecordSet
from plots.render.blocks import Row, Table


@dataclass(frozen=True)
class Agreement:
    """Runs that must agree: `same` of `compared` end with the bits of the serial run."""

    what: str
    compared: int
    differing: tuple[str, ...]


def _compare(records: RecordSet, what: str, prefix: str) -> Agreement:
    """prl's cells of this prefix with one learner, launch by launch (a launch is a seed). Each is compared with the first
    cell of its environments and length, which is the serial one unless that runs shorter rounds."""
    references: dict[tuple[object, ...], dict[int, Record]] = {}
    compared, differing = 0, set()
    for name, runs in sorted(records.runs.items(), key=lambda item: item[0] != f"{prefix}.serial"):
        cell = records.cell(name)
        if cell is None or not name.startswith(f"{prefix}.") or cell["agreement"] != "none" or "environments" not in cell:
            continue
        if cell.get("record_kind") == "subject":
            continue
        reference = references.setdefault((cell["environments"], _length(next(iter(runs.values())))), runs)
        for replicate, record in runs.items():
            if reference is not runs and replicate in reference:
                compared += 1
                if record["parameters_digest"] != reference[replicate]["parameters_digest"]:
                    differing.add(name)
    return Agreement(what, compared, tuple(sorted(differing)))


def _length(record: Record) -> object:
    return record.get("counts", {}).get("environment_steps")


def agreements(records: RecordSet) -> list[Agreement]:
    return [
        _compare(records, "4 environments, every mode with 4 workers", "bits"),
        _compare(records, "16 environments, native cost, 1 to 16 workers", "as_is"),
        _compare(records, "16 environments, CPU-bound steps, 1 to 16 workers", "busy"),
        _compare(records, "16 environments, blocking steps, 1 to 16 workers", "wait"),
    ]


def outcome(agreement: Agreement) -> str:
    if agreement.differing:
        return f"**different parameters** in {', '.join(agreement.differing)}"
    return "bitwise identical" if agreement.compared else "not run"


def bits_table(records: RecordSet) -> Table:
    rows = tuple(Row((found.what, str(found.compared), outcome(found)), found.compared > 0) for found in agreements(records))
    title = "The final parameters of each mode, compared with those of another mode with the same seed"
    return Table("bits", title, ("setting", "runs", "outcome"), rows, frozenset({1}))
