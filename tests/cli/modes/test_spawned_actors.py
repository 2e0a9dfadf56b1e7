"""Actors that an MPI learner starts itself end and warn like the launcher's ranks."""

import pytest
from program import read_json, run, skip_unless_it_spawns, train
from workloads import FREE, MPI, odd_env, training_words

SPAWNED = f"{MPI} {FREE} --spawn-actors true"


@pytest.fixture(autouse=True)
def spawning():
    skip_unless_it_spawns()


# After one round the second actor is still starting.
@pytest.mark.parametrize("length", ["--rounds 1", "--rounds 100 --step-cost wait:100us"])
def test_every_environment_is_closed_and_a_warning_is_told_once_and_recorded(tmp_path, length):
    outcome = run(training_words(odd_env("SlowToClose", pay=1e6), SPAWNED, length), tmp_path)
    assert outcome.status == 0, outcome.errors
    events = (tmp_path / "events").read_text().split()
    recorded = " ".join(read_json(tmp_path / "record.json")["warnings"])
    found = {
        "open environments": events.count("made") - events.count("closed"),
        "printed": outcome.errors.count("--normalise-rewards"),
        "recorded": recorded.count("--normalise-rewards"),
    }
    assert found == {"open environments": 0, "printed": 1, "recorded": 1}


def test_only_the_learner_announces_a_resumed_run(tmp_path):
    train(tmp_path, SPAWNED, "--rounds 4 --stop-after 2 --checkpoint kept")
    outcome = run(["train", "--resume", "kept"], tmp_path)
    assert outcome.status == 0, outcome.errors
    assert outcome.errors.count("--save-policy") == 1
