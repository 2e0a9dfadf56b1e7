"""Studies: sections of the report that bring along all that is their own, cells, amounts, experiments and tables.

A study is a file studies/NAME.toml (docs/writing-a-study.md has its form) and a module plots/studies/NAME.py. Its cells are
options of `prl train`, or of another program that leaves a record: a command of the runner, a program beside it, or a
Python module of this repository.
"""

from __future__ import annotations

import tomllib
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from experiments.machine.build import Build
from experiments.costs.calibration import StepCosts
from experiments.planning.comparison import Declaration, load_comparisons
from experiments.planning.configuration import Amounts, Configuration, fill, named_function
from experiments.criteria.definitions import Experiment, experiment_of
from experiments.running.freshness import digest_of_sources
from experiments.running.inputs import Inputs
from experiments.planning.runs import Comparison, Run, Stage, interleave, planned_run
from experiments.planning.profile import Profile, load_profile, profile_names
from experiments.planning.worker_counts import sweep_sizes, worker_counts

ROOT = Path(__file__).resolve().parents[2]
FOLDER = ROOT / "experiments" / "studies"
# Keys of a group that one of its cells may override. All other keys of a cell are options.
_OWN_KEYS: tuple[str, ...] = ("seconds", "replicates", "program", "near_cores", "when_oversubscribed", "omit_in")
_OWN_KEYS += ("record_kind", "unavailable", "sources", "headline_replicates", "warm")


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
    questions: dict[str, tuple[Comparison, ...]] = field(default_factory=dict)  # by group
    budgets: dict[str, float] = field(default_factory=dict)  # by group: seconds for those, in profile default
    on_request_in: tuple[str, ...] = ()  # profiles that run it only when --only names it
    comparisons: tuple[Declaration, ...] = ()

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
        inputs = Inputs()

        def further(cell: StudyCell, replicate: int) -> Run:
            return self.run(cell, amounts, replicate, build, costs, inputs)

        for group in dict.fromkeys(cell.group for cell in available):
            own = [cell for cell in available if cell.group == group]
            replicates = {cell.name: cell.count(amounts, build.physical_cores) for cell in own}
            runs = tuple(further(cell, replicate) for cell, replicate in interleave(own, replicates))
            slots, questions = 1 if own[0].timed else build.usable_cores, self._questions(group, runs, build)
            budget = self.budgets.get(group, 0.0) * profile.budget_factor * bool(questions)
            stages.append(Stage(own[0].title, slots, runs, self.name, group, own[0].shared_launch, own[0].control, questions, budget, further))
        return [stage for stage in stages if stage.runs]

    def _questions(self, group: str, runs: tuple[Run, ...], build: Build) -> tuple[Comparison, ...]:
        """With the cells that are run here, and have a core for each worker."""
        planned = {run.cell.name for run in runs}
        planned -= {cell.name for cell in self.cells_on(build) if cell.oversubscribed(build.physical_cores)}
        asked = []
        for question in self.questions.get(group, ()):
            names = (fill(name, {"workers": count}) for name in question.cells for count in worker_counts(build.physical_cores))
            asked.append(replace(question, cells=tuple(name for name in dict.fromkeys(names) if name in planned)))
        return tuple(question for question in asked if question.cells and question.against in planned)

    def seconds(self, cell: StudyCell, amounts: Amounts) -> float:
        """A cell's `seconds` are those of profile default; they grow with the length of the run."""
        usual = cell.length(self.amounts.get("default", amounts))
        return cell.seconds * amounts.get("percent", 100) / 100 * (cell.length(amounts) / usual if usual else 1)

    def run(
        self, cell: StudyCell, amounts: Amounts, replicate: int, build: Build, costs: StepCosts, inputs: Inputs | None = None
    ) -> Run:
        arguments, seconds = cell.arguments(amounts, replicate, costs), self.seconds(cell, amounts)
        sources = cell.sources_digest() + (inputs or Inputs()).digest(cell.program, arguments)
        return planned_run(cell, replicate, arguments, seconds, build, cell.program, cell.record_kind, sources)

    def plan(self, build: Build) -> dict[str, Any]:
        """What the plan's document says of it: all cells, and why some of them are not run."""
        cells = {cell.name: {**cell.as_dict(), "study": self.name} for cell in self.cells_on(build)}
        return {"cells": cells, "unavailable": self.reasons(build)}


def _prefix(study: str, group: str, content: dict[str, Any]) -> str:
    return str(content.get("prefix", f"{study}.{group}-"))


def _comparisons(prefix: str, content: dict[str, Any]) -> tuple[Comparison, ...]:
    """Raises ValueError for a question that names no cell, or that its group cannot answer."""
    found = []
    for question in content.get("questions", ()):
        sets = [[name] for name in _listed(question["each"])] if "each" in question else [_listed(question["fastest"])]
        if unknown := {question["against"]}.union(*sets) - content["cells"].keys():
            raise ValueError(f"a question names '{min(unknown)}', which is no cell of its group")
        if not content.get("timed") or content.get("shared_launch"):
            raise ValueError("questions need a timed group without shared_launch")
        against, threshold = prefix + question["against"], question.get("threshold")
        found += [Comparison(tuple(prefix + name for name in names), against, threshold and float(threshold)) for names in sets]
    return tuple(found)


def cells_of(study: str, groups: dict[str, Any]) -> tuple[StudyCell, ...]:
    return tuple(
        _cell(_prefix(study, group, content) + name, group, content, own)
        for group, content in groups.items()
        for name, own in content["cells"].items()
    )


def _cell(name: str, group: str, content: dict[str, Any], own: dict[str, Any]) -> StudyCell:
    options = {**content.get("options", {}), **own}
    content = {**content, **{key: options.pop(key) for key in _OWN_KEYS if key in options}}
    program = tuple(content.get("program", ()))
    optional: tuple[str, ...] = ("unavailable", "near_cores", "kind", "when_oversubscribed", "needs_cores", "first_seed", "shared_launch")
    optional += ("headline_replicates", "warm", "control")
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
        function, groups = data.get("amounts", ""), data.get("groups", {})
        if "comparisons" in data:
            raise ValueError("the heading of a comparison is [[comparison]], not [[comparisons]]")
        cells = cells_of(path.stem, groups)
        study = Study(
            name=path.stem,
            title=data["title"],
            order=data["order"],
            amounts={n: named_function(function)(load_profile(n)) for n in profile_names()} if function else data["profiles"],
            cells=cells,
            experiments=tuple(experiment_of(entry) for entry in data.get("experiment", ())),
            tables=tuple(data.get("tables", ())),
            amounts_function=function,
            headline=data.get("headline", False),
            on_request_in=_listed(data.get("on_request_in", ())),
            questions={name: _comparisons(_prefix(path.stem, name, own), own) for name, own in groups.items()},
            budgets={name: float(own["budget"]) for name, own in groups.items() if "questions" in own},
            comparisons=load_comparisons(path.stem, data.get("comparison", []), [cell.name for cell in cells]),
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
