"""The crossover's closed form, and the bytes until a target."""

import math

import pytest

from experiments.programs.codec_costs import costs_of
from prl.suite.plots.communication import (
    Cost,
    bytes_to_target,
    crossover_bytes_per_second,
    exchange_model_seconds,
    median_cost,
)

FLOATS = 250_000  # a megabyte


def test_at_the_crossover_both_take_the_same_time():
    cost = Cost(encode_seconds=30e-6, decode_seconds=20e-6, encoded_bytes=1e5, decodings=2)
    rate = crossover_bytes_per_second(FLOATS, cost)
    assert rate == pytest.approx((1e6 - 1e5) / (30e-6 + 2 * 20e-6))
    assert exchange_model_seconds(FLOATS, cost, rate) == pytest.approx(exchange_model_seconds(FLOATS, None, rate))


@pytest.mark.parametrize(
    ("codec", "stated", "decodings"),
    [("random-k:0.01", {"decodings": 1}, 1), ("random-k:0.01", {}, 2), ("power-sgd:4", {}, 1)],
)
def test_an_exchange_decodes_as_often_as_the_measured_program_did(codec, stated, decodings):
    measured = {"encode_seconds": 30e-6, "decode_seconds": 20e-6, "encoded_bytes": 1e5, **stated}
    cost = median_cost([{"codecs": {codec: {str(FLOATS): measured}}}], codec, FLOATS)
    assert exchange_model_seconds(FLOATS, cost, 1e9) == pytest.approx(30e-6 + 1e5 / 1e9 + decodings * 20e-6)


def test_a_codec_that_makes_a_gradient_larger_never_wins():
    cost = Cost(encode_seconds=1e-6, decode_seconds=1e-6, encoded_bytes=2e6, decodings=2)
    assert crossover_bytes_per_second(FLOATS, cost) == 0


def test_costs_are_read_by_codec_and_length() -> None:
    rows = [
        {"run_name": "codecs/encode/top-k:0.01/135000", "real_time": 5000.0, "time_unit": "ns", "encoded_bytes": 10800.0},
        {"run_name": "codecs/decode/top-k:0.01/135000", "real_time": 250.0, "time_unit": "ns", "decodings": 2.0},
    ]
    costs = costs_of({"benchmarks": rows})["top-k:0.01"]["135000"]
    assert costs == pytest.approx({"encode_seconds": 5e-6, "decode_seconds": 2.5e-7, "encoded_bytes": 10800.0, "decodings": 2})


def test_the_bytes_until_the_target_are_those_of_its_rounds():
    run = {
        "communication": dict.fromkeys(("weights", "trajectories", "gradients", "control"), {"bytes": 2500}),
        "counts": {"rounds": 10, "environment_steps": 1000},
        "curve": [{"steps": 100 * number, "evaluation_return": number} for number in range(1, 11)],
    }
    assert bytes_to_target(run, target=4, in_a_row=5) == pytest.approx(4000)
    assert bytes_to_target(run, target=7, in_a_row=5) == math.inf
