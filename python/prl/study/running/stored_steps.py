"""The stored study of how many steps each row of the grid needs to reach its task's target.

Steps depend on what a mode learns, and not on where it runs, so all rows with one serial equivalent share an entry of
stored_steps.json. The entry's key is its whole command, so changed settings find no entry and are not ranked.
"""

from __future__ import annotations

import math
import tomllib
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from typing import Any

from prl.records import held_from
from prl.study.machine.build import Build
from prl.study.planning.profile import FOLDER
from prl.study.planning.quick import GRID_STUDY, is_in_grid
from prl.study.planning.study import study_named
from prl.study.running.expected_digests import record_of_run, serial_equivalent
from prl.study.running.freshness import RecordError, read_json, write_json

FILE = FOLDER / "stored_steps.json"
# These options belong to a short timing, and a whole training has its own.
TIMING_OPTIONS = ("rounds", "steps", "warmup-rounds", "seed")
_KIND = "stored_steps"
_FIRST_SEED = 91001
_IN_A_ROW = 5  # the evaluations that --stop-at-return waits for


@cache
def _tasks() -> dict[str, Any]:
    return tomllib.loads((FOLDER / "grid_targets.toml").read_text(encoding="utf-8"))


def _training_of(cell: Mapping[str, Any]) -> str:
    """The options of a whole training that learns as this cell of a plan does, or '' if none can be compared."""
    if not is_in_grid(cell["name"]) or cell["only_with_gpu"] or cell["group"] not in _tasks():
        return ""
    words = []
    for name, value in sorted(cell["options"].items()):
        if name not in TIMING_OPTIONS:
            words += [f"--{name}", value]
    learning = serial_equivalent(["train", *words]) or " ".join(words)
    task = _tasks()[cell["group"]]
    return f"{learning} --steps {task['most_steps']} --stop-at-return {task['target']} {task['evaluation']}"


def _read_trainings() -> dict[str, Any]:
    if not FILE.exists():
        return {}
    try:
        return dict(read_json(FILE, _KIND)["trainings"])
    except (RecordError, KeyError) as error:
        raise RecordError(f"{FILE} is damaged: restore it with git, or install prl again") from error


def add_stored_steps(cells: Mapping[str, dict[str, Any]]) -> None:
    """Copies each entry to its cells in a plan, so that a stored run keeps the factors of its own commit."""
    in_grid = [cell for name, cell in cells.items() if is_in_grid(name)]
    trainings = _read_trainings() if in_grid else {}
    for cell in in_grid:
        if entry := trainings.get(_training_of(cell)):
            cell["stored_steps"] = entry


def _train_seeds(build: Build, options: str, task: Mapping[str, Any]) -> dict[str, Any]:
    def steps_of(seed: int) -> int | None:
        record = record_of_run(build.program, f"{options} --seed {seed}")
        steps = held_from(record, task["target"], _IN_A_ROW, "steps")
        return int(steps) if math.isfinite(steps) else None

    # Other runs beside an asynchronous one would change its policy lag.
    at_once = 1 if "--schedule async" in options else build.real_cores
    with ThreadPoolExecutor(at_once) as pool:
        steps = list(pool.map(steps_of, range(_FIRST_SEED, _FIRST_SEED + task["seeds"])))
    return {
        "target": task["target"],
        "most_steps": task["most_steps"],
        "first_seed": _FIRST_SEED,
        "steps": steps,
        "machine": f"{build.real_cores} cores of {build.machine['cpu']}",
        "commit": build.build.get("commit", "unknown"),
    }


def store_steps(build: Build) -> None:
    """Trains the entries that the grid lacks, and drops those that it no longer needs. Raises ValueError."""
    cells = study_named(GRID_STUDY).plan(build)["cells"].values()
    wanted = {options: _tasks()[cell["group"]] for cell in cells if (options := _training_of(cell))}
    trainings = {options: entry for options, entry in _read_trainings().items() if options in wanted}
    # The asynchronous trainings come last, since only they need an idle machine.
    for options in sorted(wanted, key=lambda options: "--schedule async" in options):
        task = wanted[options]
        if len(trainings.get(options, {}).get("steps", ())) != task["seeds"]:
            print(f"training {task['seeds']} seeds of: prl train {options}", flush=True)
            trainings[options] = _train_seeds(build, options, task)
        write_json(FILE, {"schema_version": 1, "kind": _KIND, "trainings": trainings})
    print(f"wrote {FILE}")
