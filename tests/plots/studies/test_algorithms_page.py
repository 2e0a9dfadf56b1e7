"""The page of the study `algorithms`, from the stored runs of the stopwatch with scripted times."""

import copy
import csv
import re
from dataclasses import replace
from itertools import product
from pathlib import Path

import numpy as np
import pytest
import synthetic
from matplotlib.axes import Axes
from plots.algorithms.figures import spread_places
from plots.pages.study import build_page
from plots.render.blocks import Caveat, Table
from plots.render.data import table_csv
from plots.verdicts.material import gather
from program import ROOT

from plots.algorithms import readme_tables
from prl.study.machine.build import Build
from prl.study.planning.study import study_named
from prl.study.quantities import evaluation_steps

STUDY = study_named("algorithms")
SECONDS = {"serial": 20, "threads-2": 16, "processes-2": 25, "mpi-2": 12.5, "auto": 10, "gpu-2": 40}


@pytest.fixture(scope="module")
def stored():
    return gather(ROOT / "results/reference/stopwatch/records")


@pytest.fixture
def page(stored, no_drawing):
    """TRPO gets PPO's stored runs. Each takes SECONDS, of which it collects for 60 % and evaluates for 10 %."""

    def built(change=lambda mode, record: None, gpus=()):
        build = Build(Path("prl"), synthetic.BUILD, synthetic.MACHINE | {"usable_cores": 2}, (), gpus=gpus)
        cells = {cell.name: cell.as_dict() | {"study": STUDY.name} for cell in STUDY.cells_on(build)}
        runs = dict(stored.records.runs)
        for mode, seconds in SECONDS.items():
            if f"algorithms.trpo-{mode}" not in cells:
                continue
            record = copy.deepcopy(runs[f"stopwatch.cheetah-{mode.replace('gpu', 'threads')}"][1])
            record["configuration"] |= {"algorithm": "trpo", "device": "cuda" if "gpu" in mode else "cpu"}
            record["turns"]["spans"] = [[0, 1], [1000, seconds - 1]]
            record["seconds"] |= {"collect": 0.6 * seconds, "learn": 0.25 * seconds, "evaluate": 0.1 * seconds}
            record["steps_per_second"] = record["counts"]["environment_steps"] / seconds
            record["seconds"]["workers"] = []
            change(mode, record)
            runs[f"algorithms.trpo-{mode}"] = {1: record}
        fresh = copy.deepcopy(runs["stopwatch.cheetah-serial"][1])
        fresh["final_evaluation"] = {"mean": 1900.0, "standard_error": 12.0}
        change("fresh", fresh)
        runs["algorithms.fresh-trpo"] = {1: fresh}
        runs["algorithms.all_reduce-trpo-2"] = runs["stopwatch.cheetah-processes-2"]
        plan = stored.records.plan | {"cells": stored.records.plan["cells"] | cells}
        material = replace(stored, records=replace(stored.records, plan=plan, runs=runs), studies=(STUDY,), only=())
        return build_page(material, {}, STUDY).shown

    return built


def row_of(blocks, table, algorithm):
    (found,) = (block for block in blocks if isinstance(block, Table) and block.id == f"algorithms.{table}")
    (row,) = (row for row in found.rows if row.cells[0] == algorithm)
    return dict(zip(found.columns, row.cells, strict=True))


def digest_of(blocks, algorithm):
    return row_of(blocks, "convergence", algorithm)["digest of the weights"]


def caveats(blocks):
    return " ".join(block.text for block in blocks if isinstance(block, Caveat))


def test_each_mode_has_its_own_speedup_and_a_machine_without_a_gpu_has_no_column_for_it(page):
    row = row_of(page(), "speedup", "TRPO")
    assert [float(row[mode]) for mode in ("threads", "processes", "MPI", "auto")] == [1.25, 0.8, 1.6, 2]
    assert row["time spent collecting"] == "70 %" and "GPU" not in row


def test_a_gpu_gets_a_column_and_its_other_weights_do_not_count_against_the_cpus(page):
    def round_otherwise(mode, record):
        if "gpu" in mode:
            record["parameters_digest"] = "other"

    blocks = page(round_otherwise, gpus=("a GPU",))
    assert float(row_of(blocks, "speedup", "TRPO")["GPU"]) == 0.5
    assert digest_of(blocks, "TRPO") == digest_of(blocks, "PPO")


def test_algorithms_without_runs_are_named(page):
    blocks = page()
    assert "SARSA" in caveats(blocks) and "SAC" not in caveats(blocks) and "TRPO" not in caveats(blocks)


def test_the_communication_is_that_of_the_rows_own_records(page, stored):
    row = row_of(page(), "communication", "TRPO")
    for way, mode, directions in (("rollouts", "mpi-2", 1), ("all-reduce", "processes-2", 2)):
        record = stored.records.runs[f"stopwatch.cheetah-{mode}"][1]
        sent = sum(counts["bytes"] for counts in record["communication"].values())
        expected = directions * sent / record["counts"]["environment_steps"]
        assert float(row[f"{way}: bytes per step"]) == pytest.approx(expected, rel=0.005)


def test_the_steps_to_the_target_count_to_the_first_of_the_five_evaluations(page, stored):
    row = row_of(page(), "convergence", "PPO")
    steps = evaluation_steps(stored.records.runs["stopwatch.cheetah-serial"][1])
    assert (row["steps to the target"], row["steps trained"]) == (f"{steps[-5]:,}", f"{steps[-1]:,}")


def test_other_weights_and_a_missed_target_show_in_the_table_of_convergence(page):
    def spoil(mode, record):
        for point in record["curve"]:
            point["evaluation_return"] = point.get("evaluation_return") and 0
        if mode == "mpi-2":
            record["parameters_digest"] = "other"

    blocks = page(spoil)
    row = row_of(blocks, "convergence", "TRPO")
    assert row["steps to the target"] == "missed" and "TRPO" in caveats(blocks)
    assert digest_of(blocks, "TRPO") not in ("other", digest_of(blocks, "PPO"))


@pytest.mark.parametrize("has_other_weights", [False, True])
def test_the_return_on_fresh_episodes_is_shown_only_for_the_timed_weights(page, has_other_weights):
    def train_otherwise(mode, record):
        if mode == "fresh" and has_other_weights:
            record["parameters_digest"] = "other"

    shown = row_of(page(train_otherwise), "convergence", "TRPO")["return on fresh episodes"]
    assert ("1,900" in shown) != has_other_weights


def test_the_picture_draws_the_intervals_of_the_table(page, monkeypatch):
    drawn = []
    monkeypatch.setattr(Axes, "errorbar", lambda _, x, y, xerr, **__: drawn.append((x - xerr[0][0], x + xerr[1][0])))
    _, low, high = map(float, re.findall(r"[\d.]+", row_of(page(), "speedup", "PPO")["threads"])[:3])
    assert pytest.approx((low, high), abs=0.006) in drawn


def test_the_picture_has_a_mark_for_each_mode_at_a_height_of_its_own(page, monkeypatch):
    marks = []
    monkeypatch.setattr(Axes, "plot", lambda _, x, y, *__, **look: marks.append((x, y)) if "zorder" in look else None)
    page()
    assert len({height for _, height in marks}) == len(marks)
    (row,) = (round(height) for speedup, height in marks if speedup == pytest.approx(0.8))
    assert [speedup for speedup, height in marks if round(height) == row] == pytest.approx([1.25, 0.8, 1.6, 2])


def test_the_names_in_the_picture_keep_their_order_and_their_distance():
    generator = np.random.default_rng(1)
    for _ in range(50):
        spread = spread_places(sorted(generator.beta(0.3, 0.3, 11)), 0.05)
        assert spread[0] >= 0 and spread[-1] <= 1 and np.diff(spread).min() > 0.05 - 1e-9


def test_the_csv_file_has_plain_speedups_and_tasks_and_the_intervals_come_last(reference_records):
    (table,) = readme_tables(reference_records).values()
    rows = list(csv.DictReader(table_csv(table).splitlines()))
    assert list(rows[0])[: len(table.columns)] == list(table.columns)
    for row, mode in product(rows, ("threads", "processes", "MPI", "auto")):
        assert float(row[f"{mode}_low"]) - 0.005 <= float(row[mode]) <= float(row[f"{mode}_high"]) + 0.005
    assert ("Taxi-v4", "gym:Taxi-v4") in [(row["task"], row["env"]) for row in rows]
