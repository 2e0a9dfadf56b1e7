"""Studies: sections of the report that bring along all that is their own, cells, amounts, experiments and tables.

A study is a TOML file (docs/writing-a-study.md has its form). One in studies/ may have a [page] and a module
plots/studies/NAME.py; any other gets the standard page. Its cells are options of `prl train`, or of another program that leaves a record: a command of
the runner, a program beside it, or a Python module of this repository.
"""

from __future__ import annotations

import fnmatch
import math
import re
import tomllib
from collections import Counter
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Any

from prl.study.machine.build import Build
from prl.study.machine.hosts import Host
from prl.study.planning.cells import check_design, check_placeholders, configurations_of, prefix_of
from prl.study.costs.calibration import StepCosts
from prl.study.planning.comparison import Declaration, load_comparisons
from prl.study.planning.configuration import ALL_HOSTS, Amounts, Configuration
from prl.study.planning.placeholders import fill
from prl.study.running.freshness import digest_of_sources
from prl.study.running.inputs import Inputs
from prl.study.planning.runs import Comparison, Run, Stage, interleave, planned_run
from prl.study.planning.omitted_values import check_complete, restored
from prl.study.functions import check_parameters, functions_of, import_functions, planning_function
from prl.study.planning.page import Drawn, Page, drawn_of, page_of
from prl.study.planning.profile import Profile, load_profile, profile_names
from prl.study.planning.size_limit import check_size
from prl.study.planning.standard_comparisons import standard_comparisons
from prl.study.planning.study_file import check_form, check_line_breaks, left_out_of, listed
from prl.study.planning.study_name import plain_name, released_names
from prl.study.planning.table import DeclaredTable
from prl.study.planning.table_check import load_tables
from prl.study.planning.worker_counts import sweep_sizes, worker_counts
from prl.modes import LAG_CORRECTION, MODES, takes_lag_correction
from prl.options import name_of
from prl.suite import SUITE

FOLDER = SUITE / "experiments" / "studies"
_LAST = 1000  # the order of a study that gives none
# For the groups of a study from outside the tree.
_OUTSIDE_DEFAULTS = {"timed": True, "hosts": "all", "first_seed": 1}


def _shared_out(value: str, counts: dict[str, int]) -> str:
    """An option's value, in which {8/workers} or {8/one_worker_less} stands for that quotient, rounded up."""
    share = re.fullmatch(r"\{(\d+) ?/ ?(workers|one_worker_less)\}", value)
    return str(math.ceil(int(share[1]) / counts[share[2]])) if share else value


class StudyCell(Configuration):
    """A configuration whose `sources` are files of this repository."""

    def sources_digest(self) -> str:
        """Of the files that `sources` names; empty if it names none."""
        return digest_of_sources(SUITE, self.sources) if self.sources else ""


@dataclass(frozen=True)
class Study:
    name: str
    title: str
    order: int  # of its runs, and of its page in the report
    amounts: dict[str, dict[str, int]]  # by profile
    cells: tuple[StudyCell, ...]
    tables: tuple[str, ...]  # ids of those that have a measured row in every profile that runs their cells
    amounts_function: str = ""  # module:function that takes the amounts from a Profile
    headline: bool = False  # the report is written as soon as this study is measured
    questions: dict[str, tuple[Comparison, ...]] = field(default_factory=dict)  # by group
    budgets: dict[str, float] = field(default_factory=dict)  # by group: seconds for those, in profile default
    on_request_in: tuple[str, ...] = ()  # profiles that run it only when --only names it
    comparisons: tuple[Declaration, ...] = ()
    standard: bool = False  # it has the standard comparisons
    left_out: tuple[str, ...] = ()  # sentences for its page
    path: Path | None = None
    source: str = field(default="", repr=False)  # the text of its file
    directory: Path | None = None  # where the runs of a study from outside the tree start
    hosts: tuple[Host, ...] = ()  # that its MPI cells may span
    refused: dict[str, str] = field(default_factory=dict)  # by cell: why the runner does not take its options
    views: tuple[DeclaredTable, ...] = ()  # the tables that its file declares
    function_tables: tuple[Drawn, ...] = ()
    figures: tuple[Drawn, ...] = ()
    derived: str = ""  # the module:function that yields the estimates which no comparison can express
    question: str = ""
    page: Page | None = None
    parameters: dict[str, Any] = field(default_factory=dict)  # values that its tables and figures share
    claims: dict[str, Any] = field(default_factory=dict)  # its own claims by id, as its file has them
    from_mode_lists: frozenset[str] = frozenset()  # the names of the cells that a group's key `modes` has added
    serves_claims: dict[str, bool] = field(default_factory=dict)  # by group, where the file says so
    uses: tuple[str, ...] = ()  # the groups of other studies whose runs its page shows, as STUDY.GROUP

    @property
    def declarations(self) -> list[Declaration]:
        """Its comparisons, and the estimates that its tables' columns declare."""
        of_columns = [column.declaration for view in self.views for column in view.columns if column.declaration]
        return [*self.comparisons, *of_columns]

    @property
    def functions(self) -> list[str]:
        """Each module:function that its estimates, tables and figures need."""
        names = [name for declaration in self.declarations for name in functions_of(declaration).values()]
        names += [view.rows for view in self.views if isinstance(view.rows, str)]
        names += [column.function for view in self.views for column in view.columns]
        names += [drawn.function for drawn in (*self.function_tables, *self.figures)]
        return list(dict.fromkeys(filter(None, [*names, self.derived])))

    def amounts_of(self, profile: Profile) -> Amounts:
        own = planning_function(self.amounts_function)(profile) if self.amounts_function else self.amounts.get(profile.name, {})
        return {**own, "seed_offset": profile.seed_offset}

    def cells_on(self, build: Build) -> list[StudyCell]:
        """A cell with {workers} in its name stands for one cell for each worker count of the machine."""
        cells = []
        own_names = set()
        most_cores = max((self._cores_for(cell, build) for cell in self.cells), default=1)
        for cell in self.cells:
            if cell.only_with_gpu and not build.gpus:
                continue
            counts = cell.counts_on(self._cores_for(cell, build))
            for workers in counts if "{workers}" in cell.name else [1]:
                values = {**sweep_sizes(most_cores), "workers": workers, "all_cores": build.physical_cores}
                values["one_worker_less"] = max(1, workers - 1)
                options = tuple((key, _shared_out(fill(value, values), values)) for key, value in cell.options)
                name = fill(cell.name, values)
                # A group's own cells come before its listed modes, and replace those of the same name.
                if cell.name not in self.from_mode_lists:
                    own_names.add(name)
                elif name in own_names:
                    continue
                copies = int(fill(str(cell.copies), values))
                cells.append(self._placed(replace(cell, name=name, options=options, copies=copies)))
        if twice := [name for name, count in Counter(cell.name for cell in cells).items() if count > 1]:
            raise ValueError(f"{self.path}: two cells are named '{twice[0]}' once {{workers}} is filled in: rename one")
        return cells

    def check_size(self, profile: Profile, build: Build) -> None:
        """Raises ValueError if the profile's amounts or the machine's worker counts make the study too large."""
        most_cores = max((self._cores_for(cell, build) for cell in self.cells), default=1)
        try:
            check_size(self.cells, self.amounts_of(profile), profile.name, len(worker_counts(most_cores)))
        except ValueError as error:
            raise ValueError(f"{self.path}: {error}") from error

    def _cores_for(self, cell: StudyCell, build: Build) -> int:
        hosts = self.hosts if cell.hosts == ALL_HOSTS else self.hosts[: cell.hosts]
        return sum(host.cores for host in hosts) if len(hosts) > 1 else build.physical_cores

    def _placed(self, cell: StudyCell) -> StudyCell:
        if cell.hosts == 1:
            return cell
        count = max(1, min(len(self.hosts), cell.ranks)) if cell.hosts == ALL_HOSTS else cell.hosts
        cores = sum(host.cores for host in self.hosts[:count]) if count > 1 else 0
        return replace(cell, hosts=count, cores_of_hosts=cores)

    def _reason(self, cell: StudyCell, build: Build) -> str:
        if cell.hosts > max(1, len(self.hosts)):
            return f"it needs {cell.hosts} hosts: give --hostfile, or run it in a Slurm allocation"
        if cell.hosts > 1 and cell.hosts > cell.ranks:
            return f"{cell.ranks} ranks cannot span {cell.hosts} hosts"
        return self.refused.get(cell.name) or cell.reason_unavailable(build)

    def reasons(self, build: Build) -> dict[str, str]:
        """Why cells can't be run here, by cell."""
        reasons = {cell.name: self._reason(cell, build) for cell in self.cells_on(build)}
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
        counts = sorted({*worker_counts(build.physical_cores), *(getattr(run.cell, "workers", 1) for run in runs)} - {1})
        asked = []
        for question in self.questions.get(group, ()):
            names = (fill(name, {"workers": count}) for name in question.cells for count in counts)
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
        sources = digest_of_sources(self.directory, cell.sources) if self.directory else cell.sources_digest()
        sources += (inputs or Inputs()).digest(cell.program, arguments)
        if cell.turn_rounds:
            sources += f"turns of {cell.turn_rounds} rounds"
        if cell.copies:
            sources += f"{cell.copies} copies"
        if cell.hosts <= 1:
            return planned_run(cell, replicate, arguments, seconds, build, cell.program, cell.record_kind, sources)
        # Without the hosts' names, so that a requeued job resumes on other nodes.
        sources += f"{cell.hosts} hosts, {cell.cores_of_hosts} cores"
        run = planned_run(cell, replicate, arguments, seconds, build, sources=sources)
        return replace(run, hosts=self.hosts[: cell.hosts], ranks=cell.ranks)

    def plan(self, build: Build) -> dict[str, Any]:
        """What the plan's document says of it: all cells, and why some of them are not run."""
        cells = {cell.name: {**cell.as_dict(), "study": self.name} for cell in self.cells_on(build)}
        return {"cells": cells, "unavailable": self.reasons(build)}


def _comparisons(prefix: str, content: dict[str, Any]) -> tuple[Comparison, ...]:
    """Raises ValueError for a question that names no cell, or that its group cannot answer."""
    found = []
    for question in content.get("questions", ()):
        sets = [[name] for name in listed(question["each"])] if "each" in question else [listed(question["fastest"])]
        if unknown := {question["against"]}.union(*sets) - content["cells"].keys():
            raise ValueError(f"a question names '{min(unknown)}', which is none of its group's cells: {', '.join(content['cells'])}")
        if not content.get("timed") or content.get("shared_launch"):
            raise ValueError("questions need a timed group without shared_launch")
        against, threshold = prefix + question["against"], question.get("threshold")
        found += [Comparison(tuple(prefix + name for name in names), against, threshold and float(threshold)) for names in sets]
    return tuple(found)


def cells_of(study: str, groups: dict[str, Any]) -> tuple[StudyCell, ...]:
    return tuple(StudyCell(**vars(cell)) for cell in configurations_of(study, groups))


def _corrects_lag(options: dict[str, Any]) -> bool:
    """Whether the listed overlapped modes get a correction. A file of options is left to decide that itself."""
    named = {name_of(f"--{name}".replace("_", "-")): str(value).lower() for name, value in options.items()}
    # recurrent-ppo and maskable-ppo are PPO too.
    algorithm = re.split("[-_]", named.get("--algorithm", "ppo"))[-1]
    settings = {"algorithm": algorithm, "device": named.get("--device", "cpu")}
    return "--config" not in named and takes_lag_correction(settings, named)


def _names_learner_threads(data: dict[str, Any], name: str) -> bool:
    """Whether a study refers to a group's learner threads, which only version 0.3.0 had in the list 'curve'."""
    group = data["groups"][name]
    if group.get("modes") != "curve":
        return False
    prefix = prefix_of("", name, group).removeprefix(".")
    of_group = [group.get("baseline"), group.get("questions")]
    of_group += [cell.get("baseline") for cell in group["cells"].values()]
    cell = r"(learner-threads-(?:\d+|\{workers\})|learner[a-z-]*\*)'"
    named = re.findall(f"'{cell}", repr(of_group))
    elsewhere = [data.get(key) for key in ("comparison", "table", "experiment")]
    elsewhere += [other.get("baseline") for other in data["groups"].values()]
    named += re.findall(f"['.]{re.escape(prefix)}{cell}", repr([of_group, elsewhere]))
    return any(not fnmatch.filter(group["cells"], pattern) for pattern in named)


def _with_listed_modes(group: dict[str, Any], learner_threads: bool = False) -> dict[str, Any]:
    """The group with a cell for each mode in the list that its key `modes` names. Its own cells take precedence."""
    cells = dict(group["cells"])
    corrects = _corrects_lag(group["options"])
    for row in MODES:
        if group.get("modes") in ("all", *row.lists) or (learner_threads and row.name == "learner-threads"):
            workers = "{one_worker_less}" if row.spares_a_core else "{workers}"
            cell = row.options | {"workers": workers}
            if corrects and row.form.overlaps:
                cell["lag-correction"] = LAG_CORRECTION
            cells.setdefault(f"{row.name}-{{workers}}", cell)
    return group | {"cells": cells}


def _groups(data: dict[str, Any], outside: bool) -> dict[str, Any]:
    """Each with what it inherits from the study."""
    inherited: dict[str, Any] = dict(_OUTSIDE_DEFAULTS) if outside else {}
    if "target_return" in data:
        inherited["target_return"] = data["target_return"]
    groups = {}
    for name, group in data.get("groups", {}).items():
        options = data.get("options", {}) | group.get("options", {})
        groups[name] = inherited | _with_listed_modes(group | {"options": options}, _names_learner_threads(data, name))
    return groups


def _cells_from_mode_lists(study: str, data: dict[str, Any], groups: dict[str, Any]) -> frozenset[str]:
    names: set[str] = set()
    for name, group in groups.items():
        added = group["cells"].keys() - data["groups"][name]["cells"].keys()
        names.update(prefix_of(study, name, group) + cell for cell in added)
    return frozenset(names)


def _declared(
    name: str, data: dict[str, Any], cells: tuple[StudyCell, ...], standard: bool, outside: bool
) -> tuple[tuple[Declaration, ...], tuple[DeclaredTable, ...]]:
    names = [cell.name for cell in cells]
    comparisons = load_comparisons(name, data.get("comparison", []), names)
    if outside:
        check_design(cells)
    if standard:
        comparisons += standard_comparisons(name, cells, comparisons)
    views = load_tables(name, data, names, comparisons)
    in_turns = [cell.name for cell in cells if cell.turn_rounds]
    for declared in comparisons:
        if declared.quantity == "wall_seconds" and (declared.rows(in_turns) or set(declared.baseline) & set(in_turns)):
            raise ValueError(f"comparison {declared.id}: runs that take turns have no wall_seconds: omit turn_rounds")
    for view in views if outside else ():
        if sum(other.id == view.id for other in views) > 1:
            raise ValueError(f"table {view.id}: two tables have this id, which names their files: choose another")
    return comparisons, views


def _study_of(name: str, source: str, data: dict[str, Any], outside: bool) -> Study:
    groups = _groups(data, outside)
    cells = cells_of(name, groups)
    check_size(cells, {})
    standard = data.get("standard", "page" not in data)
    comparisons, views = _declared(name, data, cells, standard, outside)
    return Study(
        name=name,
        title=data.get("title", name),
        order=data.get("order", _LAST),
        amounts=data.get("profiles") or {profile: {} for profile in profile_names()},
        cells=cells,
        tables=tuple(data.get("tables", ())),
        amounts_function=data.get("amounts", ""),
        headline=data.get("headline", False) and not outside,
        on_request_in=() if outside else listed(data.get("on_request_in", ())),
        questions={group: _comparisons(prefix_of(name, group, keys), keys) for group, keys in groups.items()},
        budgets={group: float(keys["budget"]) for group, keys in groups.items() if "questions" in keys},
        comparisons=comparisons,
        standard=standard,
        left_out=left_out_of(data),
        source=source,
        views=views,
        function_tables=drawn_of(data.get("table", ()), "title"),
        figures=drawn_of(data.get("figure", ()), "caption"),
        derived=data.get("derived", ""),
        question=data.get("question", ""),
        page=page_of(data),
        parameters=data.get("parameters", {}),
        claims=data.get("claim", {}),
        from_mode_lists=_cells_from_mode_lists(name, data, groups),
        serves_claims={group: keys["serves_claims"] for group, keys in groups.items() if "serves_claims" in keys},
        uses=tuple(data.get("uses", ())),
    )


def stored_study(name: str, source: str, outside: bool) -> Study:
    """The study whose text a plan keeps. Nothing that it names is imported or opened. Raises ValueError."""
    try:
        data = tomllib.loads(source)
        check_form(data)
        return _study_of(name, source, data, outside)
    except ValueError as error:
        raise ValueError(f"plan.json: the stored file of the study {name} is not a study in TOML: {error}") from error


def _parse(path: Path, source: str, outside: bool, name: str) -> Study:
    data = tomllib.loads(source)
    check_form(data)
    directory = (path.resolve().parent / Path(data.get("directory", "")).expanduser()).resolve() if outside else None
    if directory and not directory.is_dir():
        raise ValueError(f"directory: there is no folder {directory}")
    check_line_breaks(_groups(data, outside))
    study = replace(_study_of(name, source, data, outside), path=path, directory=directory)
    if study.amounts_function:
        amounts_in = planning_function(study.amounts_function)
        study = replace(study, amounts={profile: amounts_in(load_profile(profile)) for profile in profile_names()})
    amount_names = set().union(*study.amounts.values())
    for cell in study.cells:
        check_placeholders(cell, amount_names)
    digest_of_sources(directory or SUITE, {pattern for cell in study.cells for pattern in cell.sources})
    if directory:
        import_functions(study.functions, directory)
        for declaration in study.declarations:
            check_parameters(declaration)
    return study


def load_study(path: Path, outside: bool = False, source: str | None = None, name: str = "", given: Any = None) -> Study:
    """`source` stands for the file's text, and the options `given` hold the values that it omits.

    Raises ValueError, with the file's name, for one that is no study.
    """
    name = name or (released_names(path)[0] if outside else plain_name(path))
    try:
        text = restored(path.read_text(encoding="utf-8-sig") if source is None else source, given)
        check_complete(text)
        return _parse(path, text, outside, name)
    except KeyError as error:
        raise ValueError(f"{path}: the key {error} is missing") from error
    except UnicodeError as error:
        raise ValueError(f"{path} is not in UTF-8, which TOML requires: save it in that encoding") from error
    except OSError as error:
        raise ValueError(f"{error.filename or path} cannot be read: {error.strerror}") from error
    except (ValueError, TypeError, ImportError, AttributeError) as error:
        raise ValueError(f"{path}: {error}") from error


def study_named(name: str) -> Study:
    return load_study(FOLDER / f"{name}.toml")


def load_studies(folder: Path = FOLDER) -> tuple[Study, ...]:
    """In the report's order."""
    studies = [load_study(path) for path in sorted(folder.glob("[!.]*.toml"))]
    return tuple(sorted(studies, key=lambda study: (study.order, study.name)))


@cache
def built_in_studies() -> dict[str, Study]:
    """The studies of the tree by name, read once."""
    return {study.name: study for study in load_studies()}
