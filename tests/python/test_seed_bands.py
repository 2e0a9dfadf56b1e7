"""prl plot draws records that differ only in their seed as one line."""

from pathlib import Path

import pytest
from matplotlib.figure import Figure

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
