"""How often an update with --device cuda waits for a copy, by the log of the stand-in for a GPU."""

import pytest
from program import ROUND_STEPS, counted
from stand_in import SHORT_REPLAY, logged_copies, train_on_stand_in

# An update sends its observations and the outputs' two derivatives, and fetches the two outputs and the gradient.
OF_A_SHARD = 6
# A forward pass without a gradient sends observations and fetches at most two outputs.
OF_INFERENCE = 3
SHARDS = "--env CartPole-v1 --shards 2"


def copies_of_second_round(folder, options):
    """Returns them and the round's record. The first round also sets the device up."""
    train_on_stand_in(folder, options, "--device cuda --rounds 1", PRL_STAND_IN_LOG="one")
    record = train_on_stand_in(folder, options, "--device cuda --warmup-rounds 1 --rounds 1", PRL_STAND_IN_LOG="two")
    return len(logged_copies(folder / "two")) - len(logged_copies(folder / "one")), record


@pytest.mark.parametrize(
    ("options", "most_copies"),
    [
        # These episodes have more steps than the CPU passes through its network at once.
        ("--algorithm reinforce --env Pendulum-v1", 1 + OF_A_SHARD),
        ("--algorithm mappo --env simple_spread_v4", 1 + OF_A_SHARD),
        ("--algorithm trpo --env CartPole-v1", 5),
        (f"--algorithm ppo {SHARDS} --learner-threads 2", 1 + 2 * OF_A_SHARD),
        (f"--algorithm vtrace {SHARDS}", 1 + 2 * (OF_A_SHARD + OF_INFERENCE)),
        (f"--algorithm dqn {SHARDS} --target-interval 1000", 1 + 2 * (OF_A_SHARD + 2 * OF_INFERENCE)),
    ],
    ids=range(6),
)
def test_an_update_copies_its_weights_and_each_shards_gradient_once(tmp_path, options, most_copies):
    copies, record = copies_of_second_round(tmp_path, options)
    updates = record["counts"]["updates"]
    assert 0 < counted(record, "weights")[1] <= updates
    assert copies <= most_copies * updates


@pytest.mark.parametrize(("replay", "of_an_update"), [("uniform", 1), ("prioritised", 2)])
def test_dqn_sends_only_its_batches_and_fetches_only_priorities_between_updates(tmp_path, replay, of_an_update):
    options = f"--algorithm dqn --preset tuned --replay {replay} --tau 0.1 --target-interval 1 {SHORT_REPLAY}"
    copies, record = copies_of_second_round(tmp_path, options)
    # The weights and the sum of the losses come back once a round.
    assert copies <= of_an_update * ROUND_STEPS // 4 + 2
    assert counted(record, "weights") == (4 * record["counts"]["parameters"], 1)
    assert counted(record, "gradients") == (0, 0)
