"""A study: the configurations ('cells') that it runs, and the comparisons, tables and page that report them.

It is a TOML file, which docs/writing-a-study.md describes. The suite's files and a user's have the same form.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import cache
from pathlib import Path
from typing import Any

from prl.input_file import STUDY, parse_toml, read_text
from prl.study.claims import check_cells, check_ids, claims_of
from prl.study.costs.calibration import StepCosts
from prl.study.functions import check_parameters, functions_of, import_functions
from prl.study.machine.build import Build
from prl.study.machine.hosts import Host
from prl.study.planning import cells as cell_keys
from prl.study.planning.comparison import Declaration, load_comparisons
from prl.study.planning.configuration import ALL_HOSTS, Amounts, Configuration
from prl.study.planning.omitted_values import check_complete, restored
from prl.study.planning.page import Drawn, Page, drawn_of, page_of
from prl.study.planning.placeholders import fill, shared_out
from prl.study.planning.profile import Profile, profile_names
from prl.study.planning.runs import Question, Run, Stage, interleave
from prl.study.planning.schema import study_file_of
from prl.study.planning.size_limit import check_size
from prl.study.planning.standard_comparisons import standard_comparisons
from prl.study.planning.study_file import Table, check_names, left_out_of, listed
from prl.study.planning.table import DeclaredTable
from prl.study.planning.table_check import load_tables
from prl.study.planning.worker_counts import sweep_sizes, worker_counts
from prl.study.running.freshness import record_name
from prl.study.running.inputs import Inputs
from prl.suite import SUITE

FOLDER = SUITE / "experiments" / "studies"


@dataclass(frozen=True)
class Study:
    name: str
    title: str
    order: float  # of its runs, and of its page in the report
    source: str = field(repr=False)  # the text of its file

    cells: tuple[Configuration, ...]
    amounts: dict[str, dict[str, Any]]  # the values of its placeholders, by profile
    questions: dict[str, tuple[Question, ...]]  # by group
    budgets: dict[str, float]  # by group: the seconds for its questions in the default profile
    on_request_in: tuple[str, ...]  # the profiles in which the suite runs it only when --only names it
    on_request_groups: tuple[str, ...]  # the groups for which that holds
    uses: tuple[str, ...]  # the groups of built-in studies whose runs its page shows, as STUDY.GROUP
    default_options: bool  # whether prl adds evaluations and warm-up rounds where its cells set none
    needs_control: bool  # whether --only runs the suite's control along with it
    pendulum_optimum: bool  # whether its page needs the best possible return of Pendulum-v1

    standard: bool  # whether it has the standard comparisons
    comparisons: tuple[Declaration, ...]
    derived: str  # the module:function that yields the estimates which no comparison can express
    claims: dict[str, Any]  # its own claims by id, as its file has them
    views: tuple[DeclaredTable, ...]  # the tables that its file declares
    function_tables: tuple[Drawn, ...]
    tables: tuple[str, ...]  # the tables that have a measured row in every profile that runs their cells
    figures: tuple[Drawn, ...]
    parameters: dict[str, Any]  # values that its tables and figures share
    question: str
    left_out: tuple[str, ...]  # sentences for its page
    page: Page | None

    path: Path | None = None
    directory: Path | None = None  # where its runs start, unless it runs as a part of the suite
    hosts: tuple[Host, ...] = ()  # that its MPI cells may span
    refused: dict[str, str] = field(default_factory=dict)  # by cell: why the runner does not take its options

    @property
    def declarations(self) -> list[Declaration]:
        """Its comparisons, and the estimates that its tables' columns declare."""
        of_columns = [column.declaration for view in self.views for column in view.columns if column.declaration]
        return [*self.comparisons, *of_columns]

    @property
    def item_ids(self) -> list[str]:
        """The names of its tables and figures."""
        return [view.file for view in self.views] + [drawn.id for drawn in (*self.function_tables, *self.figures)]

    @property
    def functions(self) -> list[str]:
        """Each module:function that its estimates, tables and figures need."""
        names = [name for declaration in self.declarations for name in functions_of(declaration).values()]
        names += [view.rows for view in self.views if isinstance(view.rows, str)]
        names += [column.function for view in self.views for column in view.columns]
        names += [drawn.function for drawn in (*self.function_tables, *self.figures)]
        return list(dict.fromkeys(filter(None, [*names, self.derived])))

    def amounts_of(self, profile: Profile) -> Amounts:
        return {**self.amounts.get(profile.name, {}), "seed_offset": profile.seed_offset}

    def cells_on(self, build: Build) -> list[Configuration]:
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
                options = tuple((key, shared_out(fill(value, values), values)) for key, value in cell.options)
                if cell.times_whole_runs and cell.option("stop-after"):
                    # It is to train so many rounds, and must not stop earlier at the target.
                    options = tuple(option for option in options if option[0] != "stop-at-return")
                name = fill(cell.name, values)
                # A group's own cells come before its listed modes, and replace those of the same name.
                if not cell.is_listed:
                    own_names.add(name)
                elif name in own_names:
                    continue
                copies = int(fill(str(cell.copies), values))
                cells.append(self._placed(replace(cell, name=name, options=options, copies=copies)))
        if twice := [name for name, count in Counter(cell.name for cell in cells).items() if count > 1]:
            raise ValueError(f"{self.path}: two cells are named '{twice[0]}' once {{workers}} is filled in: rename one")
        return cells

    def check(self, profile: Profile, build: Build) -> None:
        """Raises ValueError if the runner lacks one of its modes, or if it has too many runs on this machine."""
        most_cores = max((self._cores_for(cell, build) for cell in self.cells), default=1)
        with _naming(self.path):
            check_size(self.cells, self.amounts_of(profile), profile.name, len(worker_counts(most_cores)))
            for cell in self.cells:
                cell_keys.check_modes(cell, build)

    def _cores_for(self, cell: Configuration, build: Build) -> int:
        hosts = self.hosts if cell.hosts == ALL_HOSTS else self.hosts[: cell.hosts]
        return sum(host.cores for host in hosts) if len(hosts) > 1 else build.physical_cores

    def _placed(self, cell: Configuration) -> Configuration:
        if cell.hosts == 1:
            return cell
        count = max(1, min(len(self.hosts), cell.ranks)) if cell.hosts == ALL_HOSTS else cell.hosts
        cores = sum(host.cores for host in self.hosts[:count]) if count > 1 else 0
        return replace(cell, hosts=count, cores_of_hosts=cores)

    def _reason(self, cell: Configuration, build: Build) -> str:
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
        """One stage for each group that has runs."""
        amounts = self.amounts_of(profile)
        missing = self.reasons(build)
        groups: dict[str, list[Configuration]] = {}
        for cell in self.cells_on(build):
            if cell.name not in missing and profile.name not in cell.omit_in:
                groups.setdefault(cell.group, []).append(cell)
        inputs = Inputs()

        def run_of(cell: Configuration, replicate: int) -> Run:
            return self.run(cell, amounts, replicate, build, costs, inputs)

        stages = []
        for group, cells in groups.items():
            replicates = {cell.name: cell.count(amounts, build.physical_cores) for cell in cells}
            runs = tuple(run_of(cell, replicate) for cell, replicate in interleave(cells, replicates))
            questions = self._questions(group, runs, build)
            stage = Stage(
                title=cells[0].title,
                slots=1 if cells[0].timed else build.usable_cores,
                runs=runs,
                study=self.name,
                group=group,
                shared_launch=cells[0].shared_launch,
                questions=questions,
                budget_seconds=self.budgets[group] * profile.budget_factor if questions else 0.0,
                further=run_of,
            )
            stages.append(stage)
        return [stage for stage in stages if stage.runs]

    def _questions(self, group: str, runs: tuple[Run, ...], build: Build) -> tuple[Question, ...]:
        """The group's questions, with only the cells that are run here and have a core for each worker."""
        planned = {run.cell.name for run in runs if not run.cell.oversubscribed(build.physical_cores)}
        counts = sorted({*worker_counts(build.physical_cores), *(run.cell.workers for run in runs)} - {1})
        asked = []
        for question in self.questions.get(group, ()):
            names = (fill(name, {"workers": count}) for name in question.cells for count in counts)
            asked.append(replace(question, cells=tuple(name for name in dict.fromkeys(names) if name in planned)))
        return tuple(question for question in asked if question.cells and question.against in planned)

    def seconds(self, cell: Configuration, amounts: Amounts) -> float:
        """A cell's `seconds` are those of profile default; they grow with the length of the run."""
        usual = cell.length(self.amounts.get("default", amounts))
        return cell.seconds * amounts.get("percent", 100) / 100 * (cell.length(amounts) / usual if usual else 1)

    def run(
        self,
        cell: Configuration,
        amounts: Amounts,
        replicate: int,
        build: Build,
        costs: StepCosts,
        inputs: Inputs | None = None,
    ) -> Run:
        """One replicate of a cell. The name of its record has a digest of all that decides its result."""
        arguments = cell.arguments(amounts, replicate, costs)
        inputs = inputs or Inputs()
        sources = inputs.sources(self.directory or SUITE, cell.sources) + inputs.digest(cell.program, arguments)
        if cell.turn_rounds:
            sources += f"turns of {cell.turn_rounds} rounds"
        if cell.copies:
            sources += f"{cell.copies} copies"
        hosts = self.hosts[: cell.hosts] if cell.hosts > 1 else ()
        if hosts:
            # The hosts' names are left out, so that a requeued job resumes on other nodes.
            sources += f"{cell.hosts} hosts, {cell.cores_of_hosts} cores"
        words = [*cell.program, *arguments]
        record = record_name(cell.name, replicate, words, build.identity_for(words) | {"sources": sources})
        return Run(cell, replicate, tuple(arguments), record, self.seconds(cell, amounts), hosts)

    def plan(self, build: Build) -> dict[str, Any]:
        """What the plan's document says of it: all cells, and why some of them are not run."""
        cells = {cell.name: {**cell.as_dict(), "study": self.name} for cell in self.cells_on(build)}
        return {"cells": cells, "unavailable": self.reasons(build)}


def _questions_of(prefix: str, group: Table) -> Iterator[Question]:
    for question in group.get("questions", ()):
        sets = [[name] for name in listed(question["each"])] if "each" in question else [listed(question["fastest"])]
        for names in sets:
            cells = tuple(prefix + name for name in names)
            yield Question(cells, prefix + question["against"], question.get("threshold"))


def _check_turns(comparisons: tuple[Declaration, ...], cells: tuple[Configuration, ...]) -> None:
    in_turns = [cell.name for cell in cells if cell.turn_rounds]
    for declared in comparisons:
        if declared.quantity == "wall_seconds" and (declared.rows(in_turns) or set(declared.baseline) & set(in_turns)):
            raise ValueError(f"comparison {declared.id}: runs that take turns have no wall_seconds: omit turn_rounds")


def _study_of(name: str, source: str, data: Table) -> Study:
    """The study in a parsed file. Nothing that it names is imported or opened. Raises ValueError."""
    file = study_file_of(data)
    groups = cell_keys.groups_of(file)
    cells = tuple(cell_keys.configurations_of(name, groups))
    check_size(cells, {})
    names = [cell.name for cell in cells]
    comparisons = load_comparisons(name, file.comparison, names)
    page = page_of(data)
    standard = not (page and page.has_results) if file.standard is None else file.standard
    if standard:
        cell_keys.check_design(cells)
        comparisons += standard_comparisons(name, cells, comparisons)
    _check_turns(comparisons, cells)
    prefixes = {group: cell_keys.prefix_of(name, group, keys) for group, keys in groups.items()}
    return Study(
        name=name,
        title=file.title or name,
        order=file.order,
        source=source,
        cells=cells,
        amounts=file.profiles or {profile: {} for profile in profile_names()},
        questions={group: tuple(_questions_of(prefixes[group], keys)) for group, keys in groups.items()},
        budgets={group: keys.budget or 0.0 for group, keys in file.groups.items()},
        on_request_in=listed(file.on_request_in),
        on_request_groups=tuple(file.on_request_groups or file.groups),
        uses=tuple(file.uses),
        default_options=file.default_options,
        needs_control=file.needs_control,
        pendulum_optimum=file.pendulum_optimum,
        standard=standard,
        comparisons=comparisons,
        derived=file.derived,
        claims=file.claim,
        views=load_tables(name, data, names, comparisons),
        function_tables=drawn_of(file.table, "title"),
        tables=tuple(file.tables),
        figures=drawn_of(data.get("figure", ()), "caption"),
        parameters=file.parameters,
        question=file.question,
        left_out=left_out_of(data),
        page=page,
    )


def stored_study(name: str, source: str | Table) -> Study:
    """The study whose text, or parsed text, a plan keeps. Nothing that it names is imported. Raises ValueError."""
    try:
        if isinstance(source, str):
            return _study_of(name, source, parse_toml(source, "a study in plan.json"))
        return _study_of(name, "", source)
    except ValueError as error:
        raise ValueError(f"plan.json: the stored file of the study {name} is not a study in TOML: {error}") from error


@contextmanager
def _naming(path: Path | None) -> Iterator[None]:
    """Turns what is wrong with a study's file into a ValueError that names the file."""
    try:
        yield
    except UnicodeError as error:
        raise ValueError(f"{path} is not in UTF-8, which TOML requires: save it in that encoding") from error
    except OSError as error:
        raise ValueError(f"{error.filename or path} cannot be read: {error.strerror}") from error
    except (ValueError, TypeError) as error:
        raise ValueError(f"{path}: {error}") from error


def name_of_file(path: Path) -> str:
    """The file's stem without dots, which separate the parts of a configuration's name."""
    return re.sub(r"[^\w-]+", "_", path.stem).lstrip("-")[:60] or "study"


def _runnable_study(path: Path, name: str, source: str, data: Table) -> Study:
    """Adds the checks that matter only before a study is run."""
    study = replace(_study_of(name, source, data), path=path)
    cell_keys.check_line_breaks(cell_keys.groups_of(study_file_of(data)))
    for cell in study.cells:
        cell_keys.check_placeholders(cell, set().union(*study.amounts.values()))
    for item, count in Counter(study.item_ids).items():
        if count > 1:
            raise ValueError(f"two tables or figures have the id '{item}', which names their files: choose another")
    claims = claims_of(data)
    if not study.derived:
        check_ids(claims, {declaration.id.removeprefix(f"{name}.") for declaration in study.declarations})
    check_cells(claims, [cell.name.removeprefix(f"{name}.") for cell in study.cells])
    return study


def load_study(path: Path, source: str | None = None, name: str = "", given: Any = None) -> Study:
    """The study in a file that the user has named, whose functions may then run. Raises ValueError.

    `source` stands for the file's text, and the options `given` hold the values that it omits.
    """
    with _naming(path):
        text = restored(read_text(path, STUDY) if source is None else source, given)
        check_complete(text)
        data = parse_toml(text, path)
        study = _runnable_study(path, name or name_of_file(path), text, data)
        directory = (path.resolve().parent / Path(data.get("directory", "")).expanduser()).resolve()
        if not directory.is_dir():
            raise ValueError(f"directory: there is no folder {directory}")
        Inputs().sources(directory, tuple({pattern for cell in study.cells for pattern in cell.sources}))
        import_functions([*study.functions, *{cell.unavailable for cell in study.cells} - {""}], directory)
        for declaration in study.declarations:
            check_parameters(declaration)
    return replace(study, directory=directory)


def _built_in_study(path: Path) -> Study:
    with _naming(path):
        source = read_text(path, STUDY)
        return _runnable_study(path, name_of_file(path), source, parse_toml(source, path))


@cache
def study_named(name: str) -> Study:
    """The built-in study of this name. Its functions are imported only when its page is written."""
    return _built_in_study(FOLDER / f"{name}.toml")


def load_studies(folder: Path = FOLDER) -> tuple[Study, ...]:
    """The studies of the suite, in the report's order."""
    studies = map(_built_in_study, folder.glob("[!.]*.toml"))
    return tuple(sorted(studies, key=lambda study: (study.order, study.name)))


@cache
def built_in_studies() -> dict[str, Study]:
    """The studies of the suite by name, read once."""
    return {study.name: study for study in load_studies()}


def used_studies(study: Study) -> list[Study]:
    """The built-in studies that a study `uses`, with only those groups. Raises ValueError."""
    used = []
    for name in dict.fromkeys(group.partition(".")[0] for group in study.uses):
        if name == study.name:
            raise ValueError(f"{study.path} uses the built-in study of its own name: rename the file")
        check_names(f"{study.path}: uses", "study", [name], map(name_of_file, FOLDER.glob("*.toml")))
        other = study_named(name)
        used.append(replace(other, cells=tuple(cell for cell in other.cells if f"{name}.{cell.group}" in study.uses)))
    known = {f"{other.name}.{cell.group}" for other in used for cell in study_named(other.name).cells}
    check_names(f"{study.path}: uses", "group", study.uses, known)
    return used
