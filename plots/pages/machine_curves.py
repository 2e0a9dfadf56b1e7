"""The scaling curves of several result folders, matched by workload."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from plots.pages.standard.curves import Curve, scaling_curves
from plots.pages.standard.groups import workload_name
from prl.report.records import RecordSet

# These fields of a record's configuration do not change the work that is timed.
_NOT_WORK = ("seed", "solved_return")


@dataclass(frozen=True)
class Machine:
    name: str
    records: RecordSet
    folder: str = ""  # its name in CSV files and in paths, by which programs select it

    def settings(self, cell: str) -> dict[str, Any]:
        """The recorded settings of a configuration's first run, without those that leave the work unchanged."""
        settings = dict(next(iter(self.records.runs[cell].values())).get("configuration", {}))
        settings.update(settings.pop("hyperparameters", {}))
        return {key: value for key, value in settings.items() if key not in _NOT_WORK}


@dataclass(frozen=True)
class Workload:
    """One group of a study, with the same algorithm and environment on each machine."""

    id: str
    title: str
    curves: list[tuple[Machine, Curve]]
    work: str  # its algorithm and environment

    @property
    def machine_names(self) -> list[str]:
        return list(dict.fromkeys(machine.name for machine, _ in self.curves))

    def differences(self) -> dict[str, dict[str, Any]]:
        """The settings in which the machines' runs of the same point differ, each with its value by machine."""
        values: dict[tuple[str, int, str], dict[str, Any]] = defaultdict(dict)
        for machine, curve in self.curves:
            cells = {0: curve.baseline}
            cells |= {point.workers: point.speedup.subject for point in curve.points}
            for workers, cell in cells.items():
                for setting, value in machine.settings(cell).items():
                    values[curve.mode, workers, setting][machine.name] = value
        different: dict[str, dict[str, Any]] = {}
        for (_, _, setting), by_machine in values.items():
            first, *others = by_machine.values()
            if any(value != first for value in others):
                different.setdefault(setting, by_machine)
        return different


def folder_names(folders: Sequence[Path]) -> list[str]:
    """The shortest end of each path that no other has. Raises ValueError if a folder is given twice."""
    paths = [folder.resolve() for folder in folders]
    paths = [path.parent if path.name == "records" else path for path in paths]
    paths = [path.with_name(path.name.removesuffix(".tar.xz")) for path in paths]
    names = []
    for path in paths:
        if paths.count(path) > 1:
            raise ValueError(f"the folder {path} is given twice")
        length = 1
        while any(other != path and other.parts[-length:] == path.parts[-length:] for other in paths):
            length += 1
        names.append(str(Path(*path.parts[-length:])))
    return names


def workloads_of(machines: Sequence[Machine], studies: Sequence[str]) -> list[Workload]:
    """The workloads of these studies, or of all if `studies` is empty."""
    workloads: dict[tuple[Any, ...], Workload] = {}
    for machine in machines:
        for curve in scaling_curves(machine.records):
            if not curve.points or (studies and curve.study not in studies):
                continue
            settings = machine.settings(curve.baseline)
            # An environment's file may lie elsewhere on each machine. Its path is then listed as a difference.
            work = workload_name([settings])
            name = f"{curve.study}.{curve.group}"
            key = (name, curve.scaling, work)
            title = f"{curve.title} ({work})" if work else curve.title
            if curve.scaling == "weak" and "weak" not in title.lower():
                title += ", weak scaling"
            workloads.setdefault(key, Workload(name, title, [], work)).curves.append((machine, curve))
    return list(workloads.values())
