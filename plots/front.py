"""The headline of a report's first page, its place among other machines, and the rows that did not run."""

from __future__ import annotations

from contextlib import ExitStack, suppress

from prl.modes import GPU_LEARNER_LABEL
from prl.report import numbers
from prl.report.machines import headline_of, headline_table
from prl.report.results import Results
from prl.report.standard.whole_runs import Training, WholeRun, trainings_of
from prl.report.tables import Row, Table
from prl.report.writing import opened
from prl.study.machine.software import NO_GPU
from prl.study.planning.quick import STOPWATCH_STUDY
from prl.study.records import describe_machine
from prl.study.running.digest_check import learns_on_gpu
from prl.suite import SUITE

STORED_MACHINES = SUITE / "results" / "machines"
_THIS_RUN = "this run"
_SIGNS = {"collect": "#", "learn": "=", "evaluate": ".", "other": "-"}
_BAR_LETTERS = 42


def timed_trainings(results: Results) -> list[Training]:
    """The stopwatch's whole trainings. The first is the headline."""
    study = results.studies.get(STOPWATCH_STUDY)
    return trainings_of(study) if study else []


def gpu_names(results: Results) -> list[str]:
    """The devices that the runs have used."""
    runs = (run for runs in results.records.runs.values() for run in runs.values())
    return sorted({name for run in runs if (name := (run.get("gpu") or {}).get("device"))})


def _bar(run: WholeRun, letters_per_second: float) -> str:
    bar = ""
    elapsed = 0.0
    for phase, seconds in run.phases.items():
        elapsed += seconds
        bar = bar.ljust(round(elapsed * letters_per_second), _SIGNS[phase])
    return bar


def bars_table(training: Training) -> Table:
    """Where each mode spent its seconds, as bars of letters for a terminal."""
    letters = _BAR_LETTERS - max(len(run.mark) + len(" ()") if run.mark else 0 for run in training.runs)
    letters_per_second = letters / max(run.seconds for run in training.runs)
    rows = []
    for run in training.runs:
        # A mark after each figure would not fit the line, so one follows the label.
        ratios = [numbers.fixed(ratio.value, 2) if ratio else "" for ratio in (run.speedup, run.limit)]
        label = f"{run.label} ({run.mark})" if run.mark else run.label
        rows.append(Row([label, _bar(run, letters_per_second), numbers.fixed(run.seconds, 1), *ratios]))
    rows += [row for row in training.table.rows if row.not_run]
    legend = ", ".join(f"{sign} {phase}" for phase, sign in _SIGNS.items())
    return Table("bars", ["mode", legend, "seconds", "speedup", "limit"], rows)


def machines_table(results: Results) -> Table | None:
    """The headline of this run beside those of the stored quick runs, or None if either is missing."""
    ours = headline_of(results)
    if ours is None:
        return None
    headlines = [(_THIS_RUN, ours)]
    with ExitStack() as archives:
        for path in sorted(STORED_MACHINES.glob("*.tar.xz")):
            with suppress(ValueError):
                stored = archives.enter_context(opened(path))
                theirs = headline_of(stored)
                if theirs and theirs.baseline.record["started_at"] != ours.baseline.record["started_at"]:
                    headlines.append((describe_machine(stored.plan), theirs))
        return headline_table(headlines, strong=_THIS_RUN) if len(headlines) > 1 else None


def left_out(results: Results) -> dict[str, list[str]]:
    """The parts of a run that lack rows, by the reason. The headline's own table names a missing GPU."""
    records = results.records
    has_mpi = any(records.plan["cells"][name]["collect"] == "mpi" for name in records.runs)
    parts: dict[str, dict[str, None]] = {}
    for name, reason in records.missing.items():
        cell = records.plan["cells"][name]
        part = cell.get("title") or cell["group"]
        if learns_on_gpu(cell):
            part = GPU_LEARNER_LABEL
        elif cell["collect"] == "mpi" and not has_mpi:
            part = "MPI"
        if reason != NO_GPU:
            parts.setdefault(reason.removesuffix("."), {})[part] = None
    return {reason: list(names) for reason, names in parts.items()}
