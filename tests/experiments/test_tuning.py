"""The search for learning rates, and that the study learning_at_scale uses what it found."""

from __future__ import annotations

import csv
import math
from collections.abc import Callable
from pathlib import Path

import pytest
from program import PRL, ROOT
from small_task import status_of

from prl.study.planning.study import study_named
from prl.study.running.tuning import FILE_NAME, RATES, best_rate, rates_to_try

STUDY = """
[groups.small]
target_return = 30
tuning_seeds = 1
options = { env = "CartPole-v1", preset = "fast", steps-per-round = 256, rounds = 10, evaluate-every = 1 }
cells = { tuned = {}, fixed = { tuning_seeds = 0 } }
"""


def searched(steps_at: Callable[[float], float]) -> dict[float, list[float]]:
    steps: dict[float, list[float]] = {}
    while rates := rates_to_try(steps):
        steps |= {rate: [steps_at(rate)] for rate in rates}
    return steps


def rows_in(folder: Path) -> list[dict[str, str]]:
    return list(csv.DictReader((folder / FILE_NAME).read_text().splitlines()))


def tune(folder: Path, text: str) -> int:
    (folder / "mine.toml").write_text(text)
    words = ["--study", folder / "mine.toml", "--output", folder, "--prl", PRL, "--tune-learning-rates"]
    return status_of(*words)


@pytest.mark.parametrize("optimum", RATES)
def test_the_search_finds_a_single_minimum(optimum: float) -> None:
    steps = searched(lambda rate: abs(math.log(rate / optimum)))
    assert best_rate(steps) == optimum
    assert len(steps) < len(RATES)


@pytest.mark.parametrize("optimum", RATES)
def test_the_search_widens_while_all_seeds_miss(optimum: float) -> None:
    assert best_rate(searched(lambda rate: 10 if rate == optimum else 1000)) == optimum


def test_only_cells_with_tuning_seeds_are_searched(tmp_path: Path) -> None:
    assert tune(tmp_path, STUDY) == 0
    rows = rows_in(tmp_path)
    assert {row["configuration"] for row in rows} == {"mine.small-tuned"}
    (best,) = (row for row in rows if row["best"] == "yes")
    assert int(best["steps_by_seed"]) == min(int(row["steps_by_seed"]) for row in rows)


@pytest.mark.parametrize(
    ("text", "named"),
    [
        (STUDY + "first_seed = 499", "first_seed"),
        (STUDY.replace("target_return = 30", ""), "target_return"),
        (STUDY.replace("tuning_seeds = 1", ""), "tuning_seeds"),
    ],
    ids=["reported seeds", "no target", "no cell"],
)
def test_an_unsound_search_is_refused(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], text: str, named: str
) -> None:
    assert tune(tmp_path, text) == 2
    assert named in capsys.readouterr().err


def test_learning_at_scale_has_the_rates_of_its_stored_search() -> None:
    rows = rows_in(ROOT / "results/reference/full-amd-epyc-avx2-2-cores/learning_at_scale")
    best = {row["configuration"]: row["learning_rate"] for row in rows if row["best"] == "yes"}
    for cell in study_named("learning_at_scale").cells:
        task, _, setting = cell.name.partition("-")
        rate = cell.option("learning-rate")
        if cell.group == "tuning":
            continue
        if cell.tuning_seeds:
            assert rate == best[cell.name]
        elif cell.timed:
            assert rate == best[f"{task}-batch-{cell.option('envs')}"]
        elif setting.startswith(("more", "larger")):
            assert rate == best[f"{task}-batch-16"]
