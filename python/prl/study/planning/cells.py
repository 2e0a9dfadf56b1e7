"""Builds the configurations ('cells') of each group in a study file, with defaults for the keys that it omits."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import fields
from typing import Any

from prl.modes import MODES, TABULAR, option_value
from prl.records import COMMAND
from prl.study.costs.calibration import StepCosts
from prl.study.machine.build import Build
from prl.study.planning.command_cell import PROGRAM, command_options
from prl.study.planning.configuration import ALL_HOSTS, REPEATED_OPTIONS, SHOWN, STOPWATCH, Configuration, whole_number
from prl.study.planning.placeholders import PLACEHOLDER, for_workers
from prl.study.planning.schema import StudyFile, split_cell
from prl.study.planning.study_file import Table, check_names, check_one_line, listed, option_text
from prl.study.planning.worker_counts import sweep_sizes
from prl.study.warning import warn

REPLICATES = 6
_MOST_COPIES = 256


def _listed_cells(group: Table) -> dict[str, Table]:
    """A cell for each mode in the list that the group's key `modes` names, unless the group has its own."""
    cells: dict[str, Table] = {}
    for row in MODES:
        name = f"{row.name}-{{workers}}"
        if group.get("modes") in ("all", *row.lists) and name not in group["cells"]:
            cells[name] = row.options | {"workers": "{one_worker_less}" if row.spares_a_core else "{workers}"}
    return cells


def groups_of(file: StudyFile) -> dict[str, Table]:
    """The keys of each group, with what it inherits from the study and with its listed modes among its cells."""
    inherited: dict[str, Any] = {"hosts": file.hosts, "timed": True}
    if not file.profile_seeds:
        inherited["first_seed"] = 1
    if file.target_return is not None:
        inherited["target_return"] = file.target_return
    groups: dict[str, Table] = {}
    for name, group in file.groups.items():
        keys = inherited | group.model_dump(exclude_unset=True) | {"options": file.options | group.options}
        keys["listed"] = _listed_cells(keys)
        groups[name] = keys | {"cells": group.cells | keys["listed"]}
    return groups


def prefix_of(study: str, group: str, content: Table) -> str:
    return str(content.get("prefix", f"{study}.{group}-")).replace("{study}", study)


def _training_options(name: str, given: dict[str, Any]) -> dict[str, str]:
    options = {}
    for spelling, value in given.items():
        # With its underscore, target_entropy is another option of `prl train`.
        key = spelling if spelling == "target_entropy" else spelling.removeprefix("--").replace("_", "-")
        if key in ("record", "progress"):
            raise ValueError(f"the option '{key}' is set for each run: leave it out")
        options[key] = option_text(key, value)
    sweeps_threads = "{workers}" in (options.get("learner-threads"), options.get("threads-per-worker"))
    if "{workers}" in name and options.get("collect", "serial") != "serial" and not sweeps_threads:
        options.setdefault("workers", "{workers}")
    if "{workers}" not in name and (workers := whole_number(options.get("workers", ""))):
        options |= {key: for_workers(value, workers) for key, value in options.items() if key not in REPEATED_OPTIONS}
    return options


def _stopped_at_target(options: dict[str, str], target: float) -> dict[str, str]:
    if "stop-at-return" in options:
        raise ValueError("a stopwatch stops each training at the group's target_return: omit stop-at-return")
    if not options.keys() & {"evaluate-every", "config"}:
        raise ValueError("a stopwatch sees the target only in evaluations: give the option evaluate-every")
    return options | {"stop-at-return": str(target)}


def _check_stopwatch(group: Table, keys: Table) -> None:
    """Checks a group that times whole trainings. `keys` are the group's, with one configuration's overrides."""
    if {listed(table.get("shows", ())) for table in (group, keys)} != {(STOPWATCH,)}:
        raise ValueError("a stopwatch is for a whole group, and has its own tables: omit the other values of 'shows'")
    if "target_return" not in keys:
        raise ValueError("a stopwatch runs until a target is held: give target_return")
    if not keys["timed"] or keys.keys() & {"shared_launch", "warm"}:
        raise ValueError("a stopwatch times whole launches: omit timed = false, shared_launch and warm")


def _check_one_seed(group: Table, options: Table, is_program: bool) -> None:
    """Checks that whole trainings which take turns are prl's own, and all have the same fixed seed."""
    if is_program:
        raise ValueError("only prl's own trainings can take turns: omit turn_rounds, or give this cell its own group")
    seed = option_text("seed", group.get("options", {}).get("seed", "{replicate}"))
    if "{replicate}" in seed or options.get("seed") != seed:
        raise ValueError("with turn_rounds, a stopwatch times one seed in every row: give only the group a fixed seed")


def _check_copies(name: str, keys: Table, options: Table) -> None:
    """Checks that copies can be compared with the serial run of their group, turn by turn."""
    if listed(keys.get("shows", ())) != (STOPWATCH,) or "turn_rounds" not in keys:
        raise ValueError('copies take turns with whole trainings: give the group shows = ["stopwatch"] and turn_rounds')
    if keys["copies"] == "{workers}" and "{workers}" not in name:
        raise ValueError('copies = "{workers}" needs {workers} in the cell\'s name')
    common = _training_options("", keys.get("options", {}))
    if own := sorted(key for key in options if options[key] != common.get(key) and key != "stop-after"):
        raise ValueError(f"copies repeat the group's serial run, and may only add stop-after: omit '{own[0]}'")
    if keys["copies"] != "{workers}" and keys["copies"] > _MOST_COPIES:
        raise ValueError(f"each of the copies needs a core: give at most {_MOST_COPIES}")
    if (rounds := whole_number(options.get("stop-after", ""))) is not None and rounds <= keys["turn_rounds"]:
        raise ValueError("the copies' last turn is not compared: give a stop-after above turn_rounds")


def _configuration(prefix: str, name: str, group: str, content: Table) -> Configuration:
    overridden, given = split_cell(content, content["cells"][name])
    keys = {**content, **overridden}
    program = tuple(keys.get("program", ()))
    if program:
        options = {key: str(value).lower() if isinstance(value, bool) else str(value) for key, value in given.items()}
    elif "command" in keys:
        program = PROGRAM
        options = command_options(name, keys, content["cells"][name])
        keys["record_kind"] = COMMAND
        if "seed}" not in options["command"]:
            keys["kind"] = "timing"
    else:
        options = _training_options(name, given)
    if "copies" in keys:
        _check_copies(name, keys, options)
    if STOPWATCH in (*listed(content.get("shows", ())), *listed(keys.get("shows", ()))):
        _check_stopwatch(content, keys)
        if "turn_rounds" in keys:
            _check_one_seed(content, options, bool(program))
        if not program:
            options = _stopped_at_target(options, keys["target_return"])
    if len(counting := sorted(keys.keys() & {"worker_counts", "most_workers", "workers_divide"})) > 1:
        raise ValueError(f"{' and '.join(counting)} each set the values of {{workers}}: give only one")
    hosts = keys.get("hosts", 1)
    if program or options.get("collect") != "mpi" or options.get("spawn-actors") == "true":
        if overridden.get("hosts", 1) != 1:
            raise ValueError("'hosts' needs collect = \"mpi\", without spawn-actors")
        hosts = 1
    given_fields = {field.name: keys[field.name] for field in fields(Configuration) if field.name in keys}
    derived_fields = {
        "name": prefix + name,
        "group": group,
        "title": keys.get("title", group),
        "replicates": keys.get("replicates", REPLICATES),
        "seconds": float(keys.get("seconds", 0)),
        "options": tuple(options.items()),
        "program": program,
        "record_kind": keys.get("record_kind", "train") if program else "train",
        "sources": listed(keys.get("sources", ())),
        "omit_in": listed(keys.get("omit_in", ())),
        "fixed_seeds": "first_seed" in keys,
        "shows": () if "copies" in keys else listed(keys.get("shows", SHOWN)),
        "worker_counts": tuple(sorted(set(keys.get("worker_counts", ())))),
        "hosts": ALL_HOSTS if hosts == "all" else hosts,
        "is_listed": name in content["listed"],
    }
    return Configuration(**given_fields | derived_fields)


def _baseline(study: str, group: str, groups: Table) -> str:
    """The full name of a group's baseline. The file may omit the study's name, and the group's for its own cells."""
    given = groups[group].get("baseline")
    if given is None:
        return ""
    names = [prefix_of(study, name, content) + cell for name, content in groups.items() for cell in content["cells"]]
    for prefix in (prefix_of(study, group, groups[group]), f"{study}.", ""):
        for name in names:
            if re.fullmatch(re.escape(name).replace(r"\{workers\}", r"(\d+|\{workers\})"), prefix + given):
                return str(prefix + given)
    check_names(f"groups.{group}.baseline", "cell", [given], [*groups[group]["cells"], *names])
    return ""


def configurations_of(study: str, groups: Table) -> list[Configuration]:
    """The configurations of all groups. Raises ValueError, which names the faulty cell."""
    cells: dict[str, Configuration] = {}
    for group, content in groups.items():
        prefix = prefix_of(study, group, content)
        keys = {**content, "baseline": _baseline(study, group, groups)}
        for name in content["cells"]:
            try:
                if prefix + name in cells:
                    raise ValueError(f"another cell has the full name '{prefix + name}' too")
                cells[prefix + name] = _configuration(prefix, name, group, keys)
            except ValueError as error:
                raise ValueError(f"groups.{group}.cells.{name}: {error}") from error
    return list(cells.values())


def place_of(cell: Configuration) -> str:
    """The configuration's key in the study's file."""
    return f"groups.{cell.group}.cells.{cell.name.split(f'.{cell.group}-', 1)[-1]}"


def check_placeholders(cell: Configuration, amounts: Iterable[str]) -> None:
    """Raises ValueError for a placeholder that is neither built in nor one of the profile's variables, `amounts`."""
    place = place_of(cell)
    if isinstance(cell.replicates, str):
        if cell.replicates.isdecimal():
            raise ValueError(f"{place}: replicates cannot be '{cell.replicates}': write the number without quotes")
        check_names(f"{place}: replicates", "amount", [cell.replicates], amounts)
    sweep = ["workers", *sweep_sizes(1)]
    check_names(place, "placeholder", [found["name"] for found in PLACEHOLDER.finditer(cell.name)], sweep)
    for key, value in cell.options:
        # An environment, a network or another program may have its own use for braces.
        if "{" not in value or key in REPEATED_OPTIONS or cell.program:
            continue
        known = [*amounts, *sweep, "one_worker_less", "all_cores", "replicate", "seed_offset"]
        if key == "step-cost":
            known += [cost.name for cost in fields(StepCosts)]
        check_names(f"{place}: {key}", "placeholder", [found["name"] for found in PLACEHOLDER.finditer(value)], known)


def check_design(cells: Sequence[Configuration]) -> None:
    """Raises ValueError where the standard page would describe the runs as something that they are not."""
    for cell in cells:
        compares_seeds = cell.shows_learning and not cell.times_whole_runs
        if cell.option("seed").isdecimal() and compares_seeds and cell.replicates != 1:
            raise ValueError(f"{place_of(cell)}: with the option 'seed' all replicates are one run: use first_seed")
        sizes = {other.option("envs") + other.option("n-envs") for other in cells if other.group == cell.group}
        if cell.scaling == "weak" and len(sizes) == 1 and "workers}" not in min(sizes) and not cell.program:
            raise ValueError(f'groups.{cell.group}: weak scaling needs environments that grow: envs = "{{4*workers}}"')


def check_modes(cell: Configuration, build: Build) -> None:
    """Raises ValueError for a misspelt mode, which would otherwise be dropped from the plan as unsupported."""
    if cell.program or not build.cells:
        return
    keys = ["collect", "inference", "schedule"]
    if cell.option("algorithm") not in TABULAR and not cell.option("config"):
        keys.append("agreement")
    for key in keys:
        if cell.option(key) and "{" not in cell.option(key):
            known = set(map(option_value, {mode[key] for mode in build.cells}))
            check_names(f"{place_of(cell)}: {key}", "value", [cell.option(key)], known)


def check_line_breaks(groups: Table) -> None:
    """Checks each env-arg and network-arg for line breaks. Text with a KEY=VALUE on each line only gets a warning."""
    warnings = {}
    for name, group in groups.items():
        for cell_name, cell in group["cells"].items():
            for key, value in split_cell(group, cell)[1].items():
                option = key.removeprefix("--").replace("_", "-")
                if option not in REPEATED_OPTIONS or isinstance(value, dict):
                    continue
                lines = value.splitlines() if isinstance(value, str) else []
                if len(lines) > 1 and all("=" in line for line in lines):
                    warnings[value] = f"line breaks make {len(lines)} arguments of the {option} {value!r}"
                    continue
                try:
                    for argument in value if isinstance(value, list) else [value]:
                        check_one_line(str(argument), option)
                except ValueError as error:
                    raise ValueError(f"groups.{name}.cells.{cell_name}: {error}") from error
    for warning in warnings.values():
        warn(f"{warning}: write a list")
