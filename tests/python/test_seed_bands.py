"""prl plot draws records that differ only in their seed as one line."""

from pathlib import Path

import pytest
from matplotlib.figure import Figure

from prl.errors import Error
from prl.plot import _draw_curves


def record(seed, rate=0.1, length=10):
    curve = [{"steps": steps, "evaluation_return": seed**2} for steps in range(length)]
    return {"configuration": {"algorithm": "ppo", "seed": seed, "hyperparameters": {"rate": rate}}, "curve": curve}


def drawn(records, each_seed=False):
    axes = Figure().subplots()
    _draw_curves(axes, {Path(str(index)): one for index, one in enumerate(records)}, "steps", each_seed)
    return axes


def test_seeds_give_their_median_and_quartiles_under_the_setting_that_differs():
    records = [record(seed, rate) for seed in range(1, 6) for rate in (0.1, 0.2)]
    axes = drawn(records)
    assert [set(line.get_ydata()) for line in axes.lines] == [{9}, {9}]
    assert set(axes.collections[0].get_paths()[0].vertices[:, 1]) == {4, 16}
    assert "rate 0.2" in axes.get_legend().get_texts()[1].get_text()
    assert len(drawn(records, each_seed=True).lines) == 10


@pytest.mark.parametrize("other", [record(1), record(2, length=2)])
def test_a_repeated_seed_or_a_short_run_hides_no_curve(other):
    assert len(drawn([record(1), other]).lines) == 2


def labels(axes):
    return [text.get_text() for text in axes.get_legend().get_texts()]


@pytest.mark.parametrize("option", ["--learner-from {}", "--learner_from={}", "--config run.toml"])
def test_runs_that_take_over_a_learner_stay_apart_from_fresh_ones_and_from_each_other(option):
    records = [record(seed) | {"command": f"prl train --seed {seed}"} for seed in range(1, 7)]
    for one, file in zip(records[2:], ["a", "a", "b", "b"], strict=True):
        one["command"] += " " + option.format(file)
        if "config" in option:
            one["configuration"]["learner_from"] = file
    axes = drawn(records)
    assert [set(line.get_ydata()) for line in axes.lines] == [{2.5}, {12.5}, {30.5}]
    assert "learner_from b" in labels(axes)[2]


def of_command(command, seed, **fields):
    curve = [{"steps": steps, "training_return": seed} for steps in range(10)]
    kind = {"kind": "command", "return_kind": "training", "steps_unit": "stated", "configuration": {"seed": seed}}
    return kind | {"command": command.format(seed=seed), "curve": curve} | fields


def test_a_commands_training_returns_are_drawn():
    assert list(drawn([of_command("train", 3)]).lines[0].get_ydata()) == [3] * 10
    assert drawn([of_command("train", 3, steps_unit="unknown")]).get_xlabel() != "environment steps"
    with pytest.raises(Error, match="--return-tag"):
        drawn([of_command("train", 3, curve=[])])


def test_commands_are_pooled_only_if_they_differ_in_nothing_but_the_seed():
    first = [of_command("train --layers 1 --seed {seed}", seed) for seed in (1, 2, 3)]
    second = [of_command("train --layers 2 --seed {seed}", seed) for seed in (4, 6)]
    other_reading = of_command("train --layers 1 --seed {seed}", 7, steps_factor=4)
    axes = drawn([*first, *second, other_reading, of_command("other {seed}", 8)])
    assert [set(line.get_ydata()) for line in axes.lines] == [{2}, {5}, {8}, {7}]
    assert labels(axes)[0].startswith("train --layers 1 --seed {seed}")


@pytest.mark.parametrize("curve", [[1, 2], "text", [{"steps": 1, "evaluation_return": "high"}]])
def test_a_damaged_curve_is_refused(curve):
    with pytest.raises(Error):
        drawn([record(1) | {"curve": curve}, record(2)])
