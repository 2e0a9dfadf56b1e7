"""What the `accounting` of every whole run must satisfy, however busy the machine is."""

import pytest

PARTS = ("environments", "resets", "inference", "gradients", "optimiser", "other", "transfer", "waiting")
FOREIGN_PARTS = {
    "actor": ("gradients", "optimiser"),
    "learner": ("environments", "resets", "inference"),
    "progress": ("environments", "resets", "inference", "gradients"),
    "both": (),
}


def seconds_of(record, part, roles=tuple(FOREIGN_PARTS)):
    return sum(thread[part] for thread in record["accounting"]["threads"] if thread["role"] in roles)


def check_accounting(record):
    accounting, configuration = record["accounting"], record["configuration"]
    window, threads = accounting["window_seconds"], accounting["threads"]
    assert window == pytest.approx(record["counts"]["environment_steps"] / record["steps_per_second"])
    assert sum(accounting["shares"].values()) == pytest.approx(1)
    assert min(accounting["shares"].values()) >= 0
    for thread in threads:
        assert min(thread[part] for part in PARTS) >= 0
        assert sum(thread[part] for part in PARTS) == pytest.approx(window, rel=0.02)
        assert not any(thread[part] for part in FOREIGN_PARTS[thread["role"]])

    assert threads[0]["role"] in ("learner", "both")
    for part in {"environments", "inference"} - set(accounting["merged"]):
        assert seconds_of(record, part, ("actor", "both")) > 0
    for part in {"gradients", "optimiser"} - set(accounting["merged"]):
        assert seconds_of(record, part, ("learner", "both", "progress")) > 0
    if configuration["collect"] == "mpi":
        assert {thread["rank"] for thread in threads} == {rank["rank"] for rank in record["ranks"]}
        assert seconds_of(record, "transfer") > 0

    # A busy machine may keep an asynchronous worker, or a pool's thread, from all work.
    if configuration["schedule"] != "free-running" and configuration["collect"] in ("processes", "mpi"):
        actors = [thread for thread in threads if thread["role"] in ("actor", "both")]
        assert len({actor["process"] for actor in actors}) == configuration["workers"]
        assert all(actor["environments"] > 0 for actor in actors)
        if configuration["agreement"] != "none":
            assert all(actor["gradients"] > 0 for actor in actors if actor["role"] == "both")
            assert sum(actor["role"] == "both" for actor in actors) == configuration["workers"]
