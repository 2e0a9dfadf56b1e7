"""How a server's table approaches Q*, on curves whose law is known."""

import math
from typing import Any

import numpy as np
import pytest

from prl.study.planning.study import study_named
from prl.suite.plots import parameter_servers
from prl.suite.plots.parameter_servers import changes_to, drawdown, oscillation, slope, transitions_to


def record(errors: list[float], merges: int = 0) -> dict[str, Any]:
    """Looks every 1,000 steps; the largest |Q*| is 4."""
    steps = 1000 * len(errors)
    return {
        "curve": [{"steps": 1000 * (i + 1), "error": error} for i, error in enumerate(errors)],
        "optimum": {"largest_value": 4.0},
        "counts": {"environment_steps": steps, "updates": steps, "merges": merges},
    }


@pytest.mark.parametrize("power", [-0.1, -0.3, 0.0])
def test_a_power_law_has_its_slope_and_no_oscillation(power: float) -> None:
    run = record([3.0 * (i + 1) ** power for i in range(200)])
    assert slope(run) == pytest.approx(power, abs=1e-9)
    assert oscillation(run) == pytest.approx(0.0, abs=1e-9)


def test_the_slope_is_of_the_last_twentieth_on() -> None:
    late = [3.0 * (i + 1) ** -0.3 if i >= 9 else 100.0 for i in range(200)]
    assert slope(record(late)) == pytest.approx(-0.3, abs=1e-9)


def test_oscillation_is_the_spread_about_the_line() -> None:
    generator = np.random.default_rng(1)
    swings = [oscillation(record(list(10 ** generator.normal(0.0, 0.2, 200)))) for _ in range(200)]
    assert np.mean(swings) == pytest.approx(0.2, rel=0.05)


def test_passages_count_transitions_and_changes_of_the_table() -> None:
    run = record([1.0, 0.5, 0.2, 0.4], merges=40)
    assert transitions_to(run, 0.05) == 3000.0
    assert changes_to(run, 0.05) == 30.0
    assert changes_to(record([1.0, 0.1]), 0.05) == 2000.0  # a single learner: its updates
    assert math.isinf(changes_to(run, 0.01))


def test_drawdown_counts_only_falls_from_the_best_so_far():
    curve = [{"evaluation_return": value} for value in (10.0, 100.0, 50.0, 200.0)]
    assert drawdown({"curve": curve}) == pytest.approx(0.5 / 4)


def test_the_traffic_of_a_server_of_networks():
    run = {
        "communication": {
            "weights": {"bytes": 6000, "transfer_seconds": 0.25},
            "gradients": {"bytes": 2000, "transfer_seconds": 0.15},
        },
        "seconds": {"collect": 1.5, "learn": 0.5},
        "staleness": [{"lag": 0, "segments": 3}, {"lag": 2, "segments": 1}],
    }
    assert parameter_servers.bytes_per_segment(run) == 2000
    assert parameter_servers.mean_lag(run) == 0.5
    assert parameter_servers.share_at_server(run) == pytest.approx(0.2)


def test_the_rows_that_are_called_the_articles_lack_our_copying_step():
    study = study_named("parameter_servers")
    cells = {cell.name: cell for cell in study.cells}
    for row in next(view for view in study.views if view.file == "against_synchronous").rows:
        copies = cells[f"parameter_servers.{row['cell']}"].option("refresh-after-merge", "true") == "true"
        assert copies != bool(row.get("strong"))
