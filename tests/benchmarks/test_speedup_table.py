"""What `make bench` selects, and what it derives from made-up repetitions."""

from pathlib import Path

import pytest

from prl.bench.filters import matching, nearest_names
from prl.bench.programs import Benchmark
from prl.bench.speedup import serial_name, summarise, with_serial_rows

NAMES = (
    "a2c/round/serial/workers:1/manual_time",
    "a2c/round/threads_hogwild_free/workers:4/manual_time",
    "vtrace/round/mpi_free/workers:2/ranks:3",
    "vtrace/round/threads_gossip_free/workers:2/manual_time",
    "dqn/round/threads_free/workers:2/manual_time",
)
ROWS = [Benchmark(Path("training_round"), name) for name in NAMES]


@pytest.mark.parametrize(
    ("pattern", "places"),
    [
        ("a3c", [1]),
        ("^impala/", [2]),
        ("Ape-X", [4]),
        ("^a", [0, 1]),
        ("-free", [0]),
        ("all", [0, 1, 2, 3, 4]),
        (f"^{NAMES[0]}$", [0]),
        (f"^{NAMES[2]}/iterations:4/manual_time$", [2]),
    ],
)
def test_filters(pattern, places):
    assert matching(ROWS, pattern) == [ROWS[place] for place in places]


def test_a_misspelt_filter_gets_a_few_near_names():
    others = [Benchmark(Path("returns"), f"returns/gae/{length}") for length in range(100)]
    names = nearest_names(others + ROWS, "^vtarce/rounds/mpi")
    assert NAMES[2] in names
    assert len(names) < 20


@pytest.mark.parametrize(
    ("name", "serial"),
    [
        ("ppo/round/mpi_free/workers:4/ranks:5/wait:100us", "ppo/round/serial/workers:1/wait:100us"),
        ("sac/round/auto/HalfCheetah-v5/manual_time", "sac/round/serial/workers:1/HalfCheetah-v5"),
        ("sarsa/round/threads_agents_shared/workers:2/busy:1us", "sarsa/round/serial_agents/workers:1/busy:1us"),
        ("q-learning/round/mpi_pool_gradients/workers:2/ranks:3", "q-learning/round/serial_pool/workers:1"),
        ("q-learning/round/threads_pool_shared/workers:2", "q-learning/round/serial_pool/workers:1"),
        ("ppo/end_to_end/d4/environments:16/cores:2", "ppo/end_to_end/d4/environments:16/cores:1"),
        ("step/shared/adam/real_time/threads:2", "step/own/adam"),
        ("tabular/replay/threads/workers:2", "tabular/serial/pool"),
    ],
)
def test_the_serial_row_does_the_same_work(name, serial):
    assert serial_name(name) == serial


def test_the_serial_row_joins_a_selection():
    assert with_serial_rows([ROWS[1]], ROWS) == ROWS[:2]


def repetition(name, seconds):
    return {"name": name, "real_time": seconds, "cpu_time": 1.0, "time_unit": "s", "steps/s": 60 / seconds}


def test_speedup_efficiency_and_spread():
    serial, parallel = summarise([repetition(NAMES[0], 6), repetition(NAMES[1], 2.5), repetition(NAMES[1], 2)])
    assert "spread" not in serial
    assert (parallel["speedup"], parallel["efficiency"], parallel["spread"]) == (3, 0.75, 0.25)


def test_a_failed_serial_row_gives_no_speedup():
    _, parallel = summarise([{"name": NAMES[0], "error_occurred": True}, repetition(NAMES[1], 2)])
    assert "speedup" not in parallel


def test_a_rate_over_cpu_time_is_shown_over_wall_time():
    result = repetition("returns/gae/60", 3) | {"steps/s": 60}
    assert summarise([result])[0]["steps/s"] == 20
    assert result["steps/s"] == 60
