"""Studies: sections of the report that bring along all that is their own, cells, amounts, experiments and tables.

A study is a file studies/NAME.toml (docs/reproducing.md has its form) and a module plots/studies/NAME.py. Its cells are
options of `prl train`, or of another program that leaves a record: a command of the runner, a program beside it, or a
Python module of this repository.
"""

from __future__ import annotations

import tomllib
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from experiments.machine.build import Build
from experiments.costs.calibration import StepCosts
from experiments.planning.configuration import Amounts, Configuration, fill, named_function
from experiments.criteria.definitions import Experiment, experiment_of
from experiments.running.freshness import digest_of_sources
from experiments.planning.runs import Run, Stage, interleave, planned_run
from experiments.planning.profile import Profile, load_profile, profile_names
from experiments.planning.worker_counts import sweep_sizes, worker_counts

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "experiments" / "studies"
# Keys of a group that one of its cells may override. All other keys of a cell are options.
_OWN_KEYS: tuple[str, ...] = ("seconds", "replicates", "program", "near_cores", "when_oversubscribed", "omit_in")
_OWN_KEYS += ("record_kind", "unavailable", "sources", "headline_replicates")


class StudyCell(Configuration):
    """A configuration whose `sources` are files of this repository."""

    def sources_digest(self) -> str:
        """Of the files that `sources` names; empty if it names none."""
        return digest_of_sources(ROOT, self.sources) if self.sources else ""


@dataclass(frozen=True)
class Study:
    name: str
    title: str
    order: int  # of its runs, and of its page in the report
    amounts: dict[str, dict[str, int]]  # by profile
    cells: tuple[StudyCell, ...]
    experiments: tuple[Experiment, ...]
    tables: tuple[str, ...]  # ids of those that have a measured row in every profile
    amounts_function: str = ""  # module:function that takes the amounts from a Profile
    headline: bool = False  # the report is written as soon as this study is measured

    def experiment(self, name: str) -> Experiment:
        return next(experiment for experiment in self.experiments if experiment.id == name)

    @property
    def by_id(self) -> dict[str, Experiment]:
        return {experiment.id: experiment for experiment in self.experiments}

    def amounts_of(self, profile: Profile) -> Amounts:
        own = named_function(self.amounts_function)(profile) if self.amounts_function else self.amounts.get(profile.name, {})
        return {**own, "seed_offset": profile.seed_offset}

    def cells_on(self, build: Build) -> list[StudyCell]:
        """A cell with {workers} in its name stands for one cell for each worker count of the machine."""
        cells, cores = [], build.physical_cores
        for cell in self.cells:
            for workers in worker_counts(cores) if "{workers}" in cell.name else [1]:
                values = {**sweep_sizes(cores), "workers": workers}
                options = tuple((key, fill(value, values)) for key, value in cell.options)
                cells.append(replace(cell, name=fill(cell.name, values), options=options))
        return cells

    def reasons(self, build: Build) -> dict[str, str]:
        """Why cells can't be run here, by cell."""
        reasons = {cell.name: cell.reason_unavailable(build) for cell in self.cells_on(build)}
        return {name: reason for name, reason in reasons.items() if reason}

    def stages(self, profile: Profile, build: Build, costs: StepCosts) -> list[Stage]:
        """One stage a group. What is timed has the machine for itself, launches interleaved; the rest runs side by side."""
        amounts, missing = self.amounts_of(profile), self.reasons(build)
        available = [cell for cell in self.cells_on(build) if cell.name not in missing and profile.name not in cell.omit_in]
        stages = []
        for group in dict.fromkeys(cell.group for cell in available):
            own = [cell for cell in available if cell.group == group]
            replicates = {cell.name: cell.count(amounts, build.physical_cores) for cell in own}
            runs = tuple(self.run(cell, amounts, replicate, build, costs) for cell, replicate in interleave(own, replicates))
            stages.append(Stage(own[0].title, 1 if own[0].timed else build.usable_cores, runs, self.name, group, own[0].shared_launch))
        return [stage for stage in stages if stage.runs]

    def seconds(self, cell: StudyCell, amounts: Amounts) -> float:
        """A cell's `seconds` are those of profile default; they grow with the length of the run."""
        usual = cell.length(self.amounts.get("default", amounts))
        return cell.seconds * amounts.get("percent", 100) / 100 * (cell.length(amounts) / usual if usual else 1)

    def run(self, cell: StudyCell, amounts: Amounts, replicate: int, build: Build, costs: StepCosts) -> Run:
        arguments, seconds = cell.arguments(amounts, replicate, costs), self.seconds(cell, amounts)
        return planned_run(cell, replicate, arguments, seconds, build, cell.program, cell.record_kind, cell.sources_digest())

    def plan(self, build: Build) -> dict[str, Any]:
        """What the plan's document says of it: all cells, and why some of them are not run."""
        cells = {cell.name: {**cell.as_dict(), "study": self.name} for cell in self.cells_on(build)}
        return {"cells": cells, "unavailable": self.reasons(build)}


def cells_of(study: str, groups: dict[str, Any]) -> tuple[StudyCell, ...]:
    return tuple(
        _cell(content.get("prefix", f"{study}.{group}-") + name, group, content, own)
        for group, content in groups.items()
        for name, own in content["cells"].items()
    )


def _cell(name: str, group: str, content: dict[str, Any], own: dict[str, Any]) -> StudyCell:
    options = {**content.get("options", {}), **own}
    content = {**content, **{key: options.pop(key) for key in _OWN_KEYS if key in options}}
    program = tuple(content.get("program", ()))
    optional: tuple[str, ...] = ("unavailable", "near_cores", "kind", "when_oversubscribed", "needs_cores", "first_seed", "shared_launch")
    optional += ("headline_replicates",)
    return StudyCell(
        name=name,
        group=group,
        title=content["title"],
        replicates=content["replicates"],
        timed=content.get("timed", False),
        seconds=float(content["seconds"]),
        options=tuple((key, str(value).lower() if isinstance(value, bool) else str(value)) for key, value in options.items()),
        program=program,
        record_kind=content.get("record_kind", "train") if program else "train",
        sources=_listed(content.get("sources", ())),
        omit_in=_listed(content.get("omit_in", ())),
        fixed_seeds="first_seed" in content,
        **{key: content[key] for key in optional if key in content},
    )


def _listed(value: Any) -> tuple[str, ...]:
    return (value,) if isinstance(value, str) else tuple(value)


def load_study(path: Path) -> Study:
    """Raises ValueError, with the file's name, for one that is no study."""
    try:
        data = tomllib.loads(path.read_text(encoding="utf-8-sig"))
        function = data.get("amounts", "")
        study = Study(
            name=path.stem,
            title=data["title"],
            order=data["order"],
            amounts={n: named_function(function)(load_profile(n)) for n in profile_names()} if function else data["profiles"],
            cells=cells_of(path.stem, data.get("groups", {})),
            experiments=tuple(experiment_of(entry) for entry in data.get("experiment", ())),
            tables=tuple(data.get("tables", ())),
            amounts_function=function,
            headline=data.get("headline", False),
        )
        digest_of_sources(ROOT, {pattern for cell in study.cells for pattern in cell.sources})
    except KeyError as error:
        raise ValueError(f"{path}: the key {error} is missing") from error
    except (ValueError, TypeError, ImportError, AttributeError) as error:
        raise ValueError(f"{path}: {error}") from error
    return study


def study_named(name: str) -> Study:
    return load_study(FOLDER / f"{name}.toml")


def load_studies(folder: Path = FOLDER) -> tuple[Study, ...]:
    """In the report's order."""
    studies = [load_study(path) for path in folder.glob("*.toml")]
    return tuple(sorted(studies, key=lambda study: (study.order, study.name)))
