"""Runs of `prl train` with a tabular algorithm."""

from program import read_json, run


def learn(folder, *options, **how):
    """The record of a run. Each of `options` may hold several words, and `how` goes to `run`."""
    words = " ".join(options).split()
    outcome = run(["train", *words, "--progress", "none", "--record", "record.json"], folder, **how)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")


def what_is_learned(record):
    """The parts of a record that a resumed run shares with an uninterrupted one."""
    return record["values_digest"], record["counts"], [(point["steps"], point["error"]) for point in record["curve"]]
