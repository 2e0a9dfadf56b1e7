"""The phases of a synchronous and a pipelined round."""

import pytest

from prl.suite.plots import schedules


def run(**phases):
    """A pipeline collects nothing beside its last round, which therefore must not count."""
    return {"seconds": {"rounds": [phases, phases, dict.fromkeys(phases, 99.0)]}}


def test_a_pipeline_can_hide_only_the_shorter_phase():
    synchronous = run(collect=2.0, learn=3.0, total=5.0)
    pipelined = run(overlap=1.8, total=3.6)
    assert schedules.pipeline_bound(synchronous) == pytest.approx(5 / 3)
    assert schedules.round_over_longer_phase(pipelined, synchronous) == pytest.approx(1.2)
    assert schedules.overlap_share(pipelined) == pytest.approx(0.5)
