"""The disagreement of gossiping workers is that of their weights, without the normaliser's statistics."""

import math

import pytest
from program import train

LEARNING_RATE = 1e-6
GOSSIP = (
    f"--algorithm a2c --env CartPole-v1 --preset stable --learning-rate {LEARNING_RATE} "
    "--agreement gossip --workers 4 --rounds 6 --evaluate-every 2"
)


@pytest.mark.parametrize("schedule", ["sync", "async"])
@pytest.mark.parametrize("collect", ["threads", "processes", "mpi"])
def test_weights_are_no_further_apart_than_their_updates_can_take_them(tmp_path, collect, schedule):
    record = train(tmp_path, GOSSIP, f"--collect {collect} --schedule {schedule}")
    # An early step of Adam moves a weight by little more than the learning rate, and averaging moves none further out.
    furthest = 2 * LEARNING_RATE * record["counts"]["updates"] * math.sqrt(record["counts"]["parameters"])
    assert 0 < max(point.get("disagreement", 0) for point in record["curve"]) < furthest
    assert record["disagreement_of"] == "weights"
