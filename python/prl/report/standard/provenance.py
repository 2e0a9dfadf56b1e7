"""Where a study's figures come from, and what is wrong with them: commands, stale records and failed checks."""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Iterable

from prl.records import COMMAND, Record
from prl.redaction import OMITTED
from prl.report.estimates.measured import FAILED_CHECK, Measured
from prl.report.results import StudyResults
from prl.report.tables import Code, Row, Table
from prl.shell_text import pasteable
from prl.study.records import RecordSet


def _planned_runs(study: StudyResults) -> list[Record]:
    cells = set(study.cells)
    return [run for run in study.records.plan["runs"] if run["cell"] in cells]


def command_of(study: StudyResults, run: Record) -> str:
    """The command of a run of the plan. A user's study may come from an installed package, which has no `build/`."""
    command = str(run["command"])
    if study.is_built_in or run.get("kind") == COMMAND:
        return command
    return re.sub(r"(?<!\S)build/prl(?!\S)", "prl", command)


def _source_of(record: Record) -> str:
    """Where a run was taken over from. A path outside the working folder is not stored, but its study is."""
    reused = record["reused"]
    study = reused["record"].partition(".")[0]
    folder = "" if OMITTED in reused["from"] else f", then stored in {reused['from']}"
    return f"an earlier run of the study {study} (commit {record['provenance'].get('commit', 'unknown')}{folder})"


def commands_table(study: StudyResults) -> Table:
    rows = []
    for run in _planned_runs(study):
        if record := study.records.runs.get(run["cell"], {}).get(run["replicate"]):
            source = _source_of(record) if "reused" in record else None
            command = pasteable(command_of(study, run), expands_home=run.get("kind") == COMMAND)
            rows.append(Row([run["cell"], str(run["replicate"]), run["record"], command, source]))
    columns = ("configuration", "replicate", "record", "command", "taken over from")
    table = Table("commands", columns, rows, "Runs", folder=study.name)
    return table if any(table.column(columns[-1])) else table.without(columns[-1])


def reused_runs(records: RecordSet, only: str = "") -> Counter[str]:
    """How many runs of one study, or of all, were taken over from each source."""
    cells = [cell for cell in records.runs if only in ("", records.study_of(cell))]
    untimed = [cell for cell in cells if not records.plan["cells"][cell].get("timed")]
    runs = (run for cell in untimed for run in records.runs[cell].values())
    return Counter(_source_of(run) for run in runs if "reused" in run)


def profile_to_repeat(study: StudyResults) -> str:
    """The records' profile, or `full` if theirs asks for no run of the study."""
    profile = str(study.records.profile["name"])
    amounts = study.file.amounts.get(profile)
    if amounts is None or any(cell.count(amounts, study.records.usable_cores) for cell in study.file.cells):
        return profile
    return "full"


def stale_names(records: RecordSet, only: str = "") -> dict[str, list[str]]:
    """What is stale in one study or in all, by reason: a whole study's name, or else each stale STUDY.GROUP."""
    groups: dict[str, dict[str, set[str]]] = defaultdict(lambda: defaultdict(set))
    for cell in records.runs:
        study = records.study_of(cell)
        group = records.plan["cells"][cell].get("group")
        if only in ("", study):
            groups[study][records.stale.get(cell, "")].add(f"{study}.{group}" if group else study)
    names: dict[str, list[str]] = defaultdict(list)
    for study, by_reason in sorted(groups.items()):
        for reason in filter(None, by_reason):
            names[reason] += [study] if len(by_reason) == 1 else sorted(by_reason[reason])
    return names


def missing_records(records: RecordSet, only: str = "") -> list[str]:
    """The planned records that are absent from configurations which have other runs."""
    missing = []
    for run in records.plan["runs"]:
        present = records.runs.get(run["cell"])
        if present and run["replicate"] not in present and only in ("", records.study_of(run["cell"])):
            missing.append(run["record"])
    return missing


def failed_cells(study: StudyResults) -> list[str]:
    failures = study.records.plan["failures"]
    return list(dict.fromkeys(run["cell"] for run in _planned_runs(study) if run["record"] in failures))


def disturbed_runs(records: RecordSet, only: str = "") -> list[list[str]]:
    """The programs that disturbed each run of the study `only`, or of all."""
    cells = [cell for cell in records.disturbed if only in ("", records.study_of(cell))]
    return [programs for cell in cells for programs in records.disturbed[cell].values()]


def runs_on_unequal_cores(records: RecordSet, cells: Iterable[str]) -> int:
    """The number of runs whose workers had both performance cores and efficiency cores."""
    # Records are read lazily, so they are only opened for such a machine.
    if len(records.plan["machine"].get("cores_by_kind") or ()) < 2:
        return 0
    return sum(bool(run.get("unequal_cores")) for cell in cells for run in records.runs.get(cell, {}).values())


def failed_checks(estimates: Iterable[Measured]) -> Table:
    """Without the disturbed timings, which a page's warning explains together."""
    failed = [found for found in estimates if found.mark == FAILED_CHECK]
    rows = [Row([Code(found.id), found.value, "; ".join(found.faults)]) for found in failed]
    return Table("failed_checks", ("estimate", "value", "fault"), rows, "Estimates that fail a check")


def declared_tables(study: StudyResults) -> list[Table]:
    """All tables of the study's file. Each gets its CSV file, even if the [page] does not show it."""
    items = map(study.item, study.file.item_ids)
    return [item for item in items if isinstance(item, Table)]
