"""Studies with the records of a model machine, whose speedups follow Amdahl's law, and their standard page."""

from dataclasses import asdict
from pathlib import Path
from unittest import mock

import synthetic
from plots.pages.standard import page
from plots.pages.standard.answer import answer
from plots.pages.standard.groups import groups_of
from plots.render.blocks import Bullets, Paragraph, Table
from plots.render.text import plain, spans

from prl.report.records import RecordSet
from prl.study.machine.build import Build
from prl.study.planning.study import load_study

MACHINE = synthetic.MACHINE | {"usable_cores": 64, "physical_cores": 64}
COLLECT_SECONDS = 9e-5
LEARN_SECONDS = 1e-5
STEPS = 10_000
SWEEP = """
target_return = 5
[groups.g]
options = { workers = "{workers}" }
cells.serial = {}
cells."threads-{workers}" = { collect = "threads" }
cells."mpi-{workers}" = { collect = "mpi", agreement = "all-reduce" }
"""


def curve(returns):
    return [{"steps": 1000 * at, "seconds": at, "evaluation_return": value} for at, value in enumerate(returns, 1)]


def model_record(cell, seed):
    workers = cell["workers"]
    collect = STEPS * COLLECT_SECONDS / workers
    learn = STEPS * LEARN_SECONDS / (workers**0.9 if cell["agreement"] == "all-reduce" else 1)
    configuration = {key: cell[key] for key in ("collect", "workers", "agreement", "environment")}
    configuration |= {"environments": cell.get("environments", 64), "step_cost": "none", "seed": seed}
    configuration["hyperparameters"] = {"epochs": cell["options"].get("n-epochs")}
    traffic = {"bytes": 40_000 * (workers - 1), "transfer_seconds": collect / 10, "waiting_seconds": 0.0}
    return {
        "configuration": configuration,
        "machine": MACHINE,
        "counts": {"rounds": 10, "environment_steps": STEPS, "updates": 100},
        "steps_per_second": STEPS / (collect + learn),
        "seconds": {"collect": collect, "learn": learn},
        "communication": {"weights": traffic, "gradients": traffic},
        "curve": curve(range(1, 11)),
    }


def study_and_records(source, seeds=6):
    study = load_study(Path("mine.toml"), source=source)
    cells = {cell.name: cell.as_dict() for cell in study.cells_on(Build(Path("prl"), synthetic.BUILD, MACHINE, ()))}
    plan = {"cells": cells, "machine": MACHINE, "comparisons": list(map(asdict, study.comparisons))}
    plan["studies"] = {"mine": {"source": source, "left_out": ["No time for gossip."]}}
    runs = {name: {seed: model_record(cell, seed) for seed in range(1, seeds + 1)} for name, cell in cells.items()}
    return study, RecordSet(plan, {}, runs, {}, None)


def change(records, cell, **fields):
    for run in records.runs[f"mine.g-{cell}"].values():
        run.update(fields)


def estimates_of(records, cell):
    return groups_of(records, "mine")[0].known[f"mine.g-{cell}"].estimates


def named_as_best(records):
    (group,) = groups_of(records, "mine")
    return [text for style, text in spans(answer([group])[0]) if style == "bold"]


def blocks_of(study, records):
    with mock.patch("matplotlib.figure.Figure.savefig"):
        return page.blocks(study, None, records, None)


def page_of(study, records):
    """Its text, and its tables by id."""
    blocks = blocks_of(study, records)
    texts = [block.text for block in blocks if isinstance(block, Paragraph)]
    texts += [item for block in blocks if isinstance(block, Bullets) for item in block.items]
    return plain(" ".join(texts)), {block.id: block for block in blocks if isinstance(block, Table)}


PAIR = """
target_return = 5
[groups.g.cells]
serial = {}
threads = { collect = "threads", workers = 2 }
mpi = { collect = "mpi", agreement = "all-reduce", workers = 2 }
"""


def noisy_study(seeds):
    study, records = study_and_records(PAIR, seeds)
    for seed, run in records.runs["mine.g-serial"].items():
        run["steps_per_second"] *= 1 + seed / 50
        run["seconds"] = {}
    return study, records


def column(table, heading):
    return [row.cells[table.columns.index(heading)] for row in table.rows]
