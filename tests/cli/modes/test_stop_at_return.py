"""Every parallel mode ends by itself once the target return is held."""

import pytest
from program import train


@pytest.mark.parametrize(
    "mode",
    [
        "serial --learner-threads 2",
        "threads --workers 2",
        "processes --workers 2",
        "mpi --workers 2",
        "threads --workers 2 --agreement all-reduce",
        "processes --workers 2 --agreement all-reduce",
        "mpi --workers 2 --agreement all-reduce",
        "mpi --workers 2 --schedule pipelined",
        "mpi --workers 2 --schedule async",
        "processes --workers 2 --schedule async",
        "processes --workers 2 --agreement server",
        "processes --workers 2 --agreement gossip --schedule async",
    ],
)
def test_a_target_that_every_policy_reaches_ends_the_run_at_the_fifth_evaluation(tmp_path, mode):
    record = train(
        tmp_path, "--env CartPole-v1 --rounds 100 --evaluate-every 2 --stop-at-return 1", f"--collect {mode}"
    )
    assert record["counts"]["rounds"] == 10
    assert not record["interrupted"]
