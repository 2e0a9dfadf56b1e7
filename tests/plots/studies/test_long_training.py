"""The page that the long trainings of earlier releases get, from records whose start-up, speed and luck are known."""

from unittest import mock

import pytest
from plots.pages.section import section_blocks
from plots.render.blocks import Answer, Table
from plots.studies.earlier.long_training import seconds_ratio_at_equal_steps

from prl.report.records import RecordSet
from prl.study.documents import load_documents
from prl.study.planning.study import studies_of_plan


def training(speed, held_from=10, launch=0.0):
    """Each round has 100 steps and an evaluation of no length. The run ends four rounds after `held_from`, or at 30."""
    rounds = range(1, min(held_from + 4, 30) + 1)
    curve = [{"steps": 100 * at, "seconds": 100 * at / speed, "evaluation_return": at - held_from} for at in rounds]
    return {
        "command": "prl train --stop-at-return 0",
        "configuration": {"workers": 2},
        "machine": {"usable_cores": 2},
        "steps_per_second": speed,
        "wall_seconds": launch + curve[-1]["seconds"],
        "seconds": {"total": curve[-1]["seconds"], "evaluate": 0.0},
        "curve": curve,
        "parameters_digest": held_from,
    }


@pytest.mark.parametrize("held_from", [2, 10, 20, 99])
def test_the_luck_of_a_seed_does_not_change_the_speedup(held_from):
    assert seconds_ratio_at_equal_steps(training(150, held_from), training(100)) == pytest.approx(1.5)
    assert seconds_ratio_at_equal_steps(training(150, held_from), training(100, 99)) == pytest.approx(1.5)


def test_the_page_sets_the_time_to_the_first_evaluation_beside_the_short_timing():
    trainings = {
        "lander-serial": training(100),
        "lander-threads-2": training(200, launch=3.0),
        "lander-processes-all-reduce-2": training(160, held_from=4),
        "short_lander-serial": training(100),
        "short_lander-threads-2": training(200),
        "short_lander-processes-all-reduce-2": training(160),
    }
    runs = {f"long_training.{cell}": dict.fromkeys((1, 2, 3), record) for cell, record in trainings.items()}
    plan = {"cells": {cell: {} for cell in runs}, "machine": {"usable_cores": 2}}
    with mock.patch("matplotlib.figure.Figure.savefig"):
        records = RecordSet(plan, {}, runs, {}, None)
        blocks = section_blocks(studies_of_plan(plan)["long_training"], load_documents(), records, None)
    prediction, target = ([row.cells for row in block.rows if row.measured] for block in blocks if type(block) is Table)
    figures = [[float(cell.split()[0]) for cell in row[2:5]] for row in prediction]
    assert figures == [[2.0, 1.25, 0.625], [1.6, 1.6, 1.0]]
    assert [(float(row[2]), row[6]) for row in target[1:]] == [(8.0, "3 of 3"), (2.5, "0 of 3")]
    last_sentence = [item for block in blocks if isinstance(block, Answer) for item in block.items][-1]
    assert "0.625" in last_sentence and "1.00" in last_sentence
