"""What a link costs and what its model predicts, and which ranks are on which host."""

from pathlib import Path
from typing import Any

import pytest
from prl.suite.plots import hosts
from study_runs import row_of, with_runs

from experiments.hosts.run import mpirun_command


def count(size: int, messages: int, transfer: float = 0.0, waiting: float = 0.0) -> dict[str, Any]:
    return {"bytes": size, "messages": messages, "transfer_seconds": transfer, "waiting_seconds": waiting}


def record(agreement: str) -> dict[str, Any]:
    """Two rounds of three updates over 100 Mb/s and 1 ms, as measured 1.5 ms."""
    central = agreement == "none"
    return {
        "configuration": {"agreement": agreement},
        "counts": {"rounds": 2, "updates": 6},
        "seconds": {
            "collect": 1.0,
            "workers": [{"collect": 0.7}, {"collect": 0.8}],
            "rounds": [{"total": 0.75}, {"total": 1.25}],
        },
        "communication": {
            "weights": count(2_000_000, 2) if central else count(0, 0),
            "trajectories": count(500_000, 2) if central else count(0, 0),
            "gradients": count(0, 0) if central else count(1_500_000, 12, 0.3, 0.1),
            "control": count(64, 4) if central else count(48, 6, 0.0, 0.2),
        },
        "link": {"bits_per_second": 100e6, "delay_seconds": 0.001},
        "measured_link": {"bits_per_second": 90e6, "one_way_seconds": 0.0015},
    }


def test_a_central_learner_communicates_while_it_collects() -> None:
    own = record("none")
    assert hosts.communication_seconds(own) == pytest.approx(0.1)  # (1.0 - 0.8) / 2 rounds
    assert hosts.model_seconds(own) == pytest.approx(1_250_000 * 8 / 100e6 + 2 * 0.0015)
    assert hosts.share_of_round(own) == pytest.approx(0.2 / 2.0)


def test_split_gradients_communicate_in_every_update() -> None:
    own = record("all-reduce")
    assert hosts.communication_seconds(own) == pytest.approx(0.1)  # (0.4 + 0.2) / 6 updates
    assert hosts.model_seconds(own) == pytest.approx(250_008 * 8 / 100e6 + 3 * 0.0015)
    assert hosts.measured_over_model(own) == pytest.approx(0.1 / hosts.model_seconds(own))


def test_a_link_without_limit_is_as_fast_as_it_was_measured() -> None:
    own = record("none")
    own["link"]["bits_per_second"] = 0
    assert hosts.model_seconds(own) == pytest.approx(1_250_000 * 8 / 90e6 + 0.003)


def test_one_stalled_exchange_does_not_decide_a_ratio():
    seconds = {"direct": [1, 3] * 3, "fp16": [1, 1, 1, 1, 1, 200]}
    launch = {"exchanges": [{"form": form, "workers": 2, "seconds": times} for form, times in seconds.items()]}
    assert hosts.encoded_over_plain(launch, "fp16", 2) == 0.5


def test_a_speedup_is_over_the_serial_run_of_its_own_group():
    speeds = {"serial": 250.0, "4-here": 1000.0, "4-100m-0": 750.0}
    runs = {f"hosts.scaling-{cell}": [{"steps_per_second": speed}] * 2 for cell, speed in speeds.items()}
    row = row_of(with_runs("hosts", runs).item("scaling"), "100 Mb/s", "4")
    assert [row["speedup"].value, row["speedup on one machine"].value] == pytest.approx([3, 4])


def test_either_host_has_half_of_the_ranks():
    command = mpirun_command(Path("prl"), 5, ["train"])
    assert command[command.index("--host") + 1] == "hosta:3,hostb:2"
