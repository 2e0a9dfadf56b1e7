"""The whole training of each algorithm, which is a group of this study or of the stopwatch."""

from __future__ import annotations

from dataclasses import dataclass

from prl.study.planning.study import Study
from prl.report.estimates.measured import Measured
from plots.pages.standard import whole_runs
from plots.pages.standard.groups import Cell, Group, groups_of
from prl.report.records import RecordSet

# The heading of each mode's column, by the start of its configuration's name.
MODE_HEADINGS = {"threads": "threads", "processes": "processes", "mpi": "MPI", "auto": "auto", "gpu": "GPU"}
ROLLOUT_MODES = ("threads", "processes", "mpi")


@dataclass(frozen=True)
class Training:
    algorithm: str
    target_source: str
    group: Group
    rows: dict[str, Cell]  # the configurations that have runs, by mode

    @property
    def task(self) -> str:
        return self.group.cells[0].settings["env"]

    @property
    def serial(self) -> Cell:
        return self.rows["serial"]

    def estimate(self, mode: str, comparison: str) -> Measured | None:
        return self.rows[mode].estimates.get(comparison) if mode in self.rows else None

    def speedup(self, mode: str) -> float | None:
        """The mode's speedup, or None if it has none or it fails a check."""
        speedup = self.estimate(mode, "run_speedup")
        return speedup.value if speedup and not speedup.faults else None

    @property
    def collecting_share(self) -> float:
        return self.serial.estimates["stepping_share"].value

    @property
    def holds_target(self) -> bool:
        held = self.estimate("serial", "held_share")
        return held is not None and held.value == 1

    @property
    def digests(self) -> set[str]:
        """The digests of its runs on the CPU."""
        on_cpu = [cell for mode, cell in self.rows.items() if mode != "gpu"]
        return {run["parameters_digest"] for cell in on_cpu for run in cell.runs.values()}


def _mode_of(cell: Cell) -> str:
    return cell.name.rpartition(".")[2].split("-")[1]


def trainings_of(study: Study, records: RecordSet) -> tuple[list[Training], list[str]]:
    """The trainings that have a serial run, and the algorithms of the others."""
    groups: dict[str, Group] = {}
    for name in {study.name, *(used.partition(".")[0] for used in study.uses)}:
        groups |= {f"{name}.{group.name}": group for group in groups_of(records, name)}
    trainings = []
    absent = []
    for entry in study.experiment("algorithms.trainings").parameters["trainings"]:
        group = groups.get(entry["group"])
        rows = {_mode_of(cell): cell for cell in whole_runs.comparable_rows(group)} if group else {}
        if group and "serial" in rows:
            trainings.append(Training(entry["algorithm"], entry["source"], group, rows))
        else:
            absent.append(entry["algorithm"])
    return trainings, absent
