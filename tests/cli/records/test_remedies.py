"""The option that addresses a loss is one that prl accepts in the mode of the run."""

import re

import pytest
from program import train

from prl.losses import LOSS_NAMES, remedy


@pytest.mark.parametrize(
    "mode",
    [
        "--collect threads --grain 2",
        "--collect threads --balance speed",
        "--collect threads --cut-stragglers 0.5",
        "--collect processes --lag 1 --shards 4",
        "--collect processes --publish-weights false --balance speed",
        "--collect processes --learner-threads 2 --cut-stragglers 0.5",
        "--collect threads --agreement gossip --graph exponential",
        "--collect threads --agreement server --server-shards 2",
        "--collect mpi --broadcast hosts",
        "--collect mpi --agreement all-reduce --all-reduce ring",
    ],
)
def test_prl_accepts_each_option_with_a_value(tmp_path, mode):
    problem = "--env CartPole-v1 --workers 2 --rounds 2"
    record = train(tmp_path, problem, mode) | {"oversubscribed": False}
    remedies = {remedy(loss, [record]) for loss in LOSS_NAMES}
    pastable = [words for words in remedies if words.startswith("--")]
    assert pastable
    for words in pastable:
        option, _, without = words.partition(" without ")
        refused = without.split(" and ")
        kept = [given for given in re.findall(r"--\S+ \S+", mode) if given.split()[0] not in refused]
        train(tmp_path, problem, *kept, option)
