"""Curves beyond --record-points, against the same runs in full detail."""

from itertools import pairwise

import pytest
from program import read_json, run, train

RUN = "--algorithm a2c --env CartPole-v1 --rounds 203 --evaluate-every 50"


def untimed(record):
    return [{**point, "seconds": 0} for point in record["curve"]]


@pytest.mark.parametrize("mode", ["", "--collect threads --workers 2 --balance speed"])
def test_merged_points_keep_totals_and_evaluations(tmp_path, mode):
    full, short = (train(tmp_path, RUN, mode, f"--record-points {points}") for points in (0, 8))
    assert len(full["curve"]) == 203 and short["counts"] == full["counts"]
    ends = [point["round"] for point in short["curve"]]
    assert ends == sorted({*range(32, 203, 32), 50, 100, 150, 200, 203})
    for (first, last), point in zip(pairwise([0, *ends]), short["curve"], strict=True):
        rounds = full["curve"][first:last]
        assert point["training_episodes"] == sum(one["training_episodes"] for one in rounds)
        returns = [(one["training_return"] or 0) * one["training_episodes"] for one in (point, *rounds)]
        assert returns[0] == pytest.approx(sum(returns[1:]))
        assert all(point.get(key) == rounds[-1].get(key) for key in ("steps", "evaluation_return"))
    seconds = sum(one["total"] for one in short["seconds"]["rounds"])
    assert seconds == pytest.approx(short["curve"][-1]["seconds"], abs=1e-7)
    assert len(short.get("divisions", [])) <= 8


def test_a_resumed_run_merges_the_same_rounds(tmp_path):
    whole = train(tmp_path, RUN, "--record-points 8 --checkpoint saved --checkpoint-every 107")
    assert untimed(train(tmp_path, RUN, "--record-points 8 --resume saved")) == untimed(whole)


def test_a_tables_curve_keeps_evenly_spaced_looks_and_the_last(tmp_path):
    def curve(options):
        words = f"train --algorithm q-learning --steps 20300 --look-every 100 --record run.json {options}"
        assert run(words.split(), tmp_path).status == 0
        return untimed(read_json(tmp_path / "run.json"))

    full, short = curve("--record-points 0"), curve("--record-points 8 --checkpoint saved --checkpoint-every 107")
    assert short == [*full[31::32], full[-1]] == curve("--record-points 8 --resume saved")


def test_a_population_is_judged_by_the_same_evaluations(tmp_path):
    def objectives(points):
        (tmp_path / "study.toml").write_text(
            "study = { rounds = 60, first_rounds = 20, synchronous = true }\n"
            f'train = {{ algorithm = "a2c", env = "CartPole-v1", evaluate_every = 10, record_points = {points} }}\n'
            'space.gamma = { kind = "uniform", low = 0.9, high = 0.95 }'
        )
        outcome = run(f"tune --study study.toml --search pbt --trials 2 --output {points}".split(), tmp_path)
        assert outcome.status == 0
        return [line.partition(" after ")[0] for line in outcome.errors.splitlines()]

    assert objectives(2) == objectives(0)
