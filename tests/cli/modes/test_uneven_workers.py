"""Workers that differ in their environments or their speed, or that have not synchronised when a run ends."""

import numpy as np
import pytest
from program import ROOT, Program, read_json, run, small
from program import train_with_first_preset as train
from workloads import MPI, PROCESSES, THREADS, read_policy

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)

UNEVEN = f"--replay-check false --env py:{ROOT}/tests/support/uneven_envs.py"
ASYNC = "--schedule async"
ROTATION = f"{ASYNC} --order round-robin"
ONLY_OBSERVATIONS = "--normalise-observations true --normalise-rewards false"
SHIFTED = f"{UNEVEN}:Shifted --envs 2 --steps-per-round 128 --rounds 10 {ONLY_OBSERVATIONS}"


def saved_parameters(folder, *options):
    train(folder, *options, "--save-policy run.policy")
    return read_policy(folder / "run.policy")[1]


@pytest.mark.parametrize(
    "mode",
    [
        f"{THREADS} {ROTATION} --agreement hogwild",
        f"{PROCESSES} {ROTATION} --agreement gossip --agree-every 3",
        f"{MPI} {ROTATION} --agreement server --server-takes gradients",
        f"{PROCESSES} {ASYNC} --agreement server --agree-every 100 --algorithm dqn",
        f"{MPI} {ASYNC} --agreement gossip",
    ],
)
def test_asynchronous_learners_end_with_the_statistics_of_all_samples(tmp_path, mode):
    count, mean, index, variance, index_variance = saved_parameters(tmp_path, SHIFTED, mode)[-5:]
    # The mean of the instances' index says how the samples were shared, which the order of arrival leaves open.
    share = index - 1
    assert count == 1280
    assert share == pytest.approx(0.5) if "round-robin" in mode else 0 < share < 1
    assert (mean, index_variance) == pytest.approx((10 * index, share * (1 - share)), rel=1e-4)
    assert variance == pytest.approx(1 + 100 * share * (1 - share), rel=1e-4)


@pytest.mark.parametrize(
    "mode",
    [
        f"{THREADS} --agreement server",
        f"{PROCESSES} --agreement gossip --agree-every 3 --algorithm dqn --learning-starts 300",
        f"{MPI} --agreement server --agree-every 100",
    ],
)
def test_synchronous_learners_end_with_the_statistics_of_all_samples(tmp_path, mode):
    statistics = saved_parameters(tmp_path, SHIFTED, mode)[-5:]
    assert statistics == pytest.approx([1280, 15, 1.5, 26, 0.25], rel=1e-6)


def test_workers_that_share_nothing_pool_no_statistics(tmp_path):
    mode = f"{THREADS} {ROTATION} --agreement server --merge-rate 1 --refresh-after-merge false"
    count, _, _, *variances = saved_parameters(tmp_path, SHIFTED, mode)[-5:]
    assert (count, *variances) == pytest.approx((640, 1, 0), abs=1e-6)


@pytest.mark.parametrize("mode", [THREADS, MPI, f"{PROCESSES} {ROTATION}", f"{MPI} {ROTATION}"])
def test_between_synchronisations_the_policy_is_the_workers_average(tmp_path, mode):
    """A synchronous server that first meets its workers after round 3 computes that average."""
    options = "--algorithm a2c --env CartPole-v1 --agreement server --anneal-learning-rate false --evaluate-every 3"
    # Asynchronous workers pool their statistics one after the other, and so would scale their rewards differently.
    options += " --normalise-observations false --normalise-rewards false"
    expected = saved_parameters(tmp_path, options, THREADS, "--rounds 3 --agree-every 3")
    returns = read_json(tmp_path / "record.json")["curve"][-1]["evaluation_return"]
    stopped = saved_parameters(tmp_path, options, mode, "--rounds 9 --agree-every 8 --stop-after 3 --checkpoint c")
    assert stopped == pytest.approx(expected, abs=1e-6)
    assert read_json(tmp_path / "record.json")["curve"][-1]["evaluation_return"] == pytest.approx(returns)
    assert run(["train", "--resume", "c", "--stop-after", "3", "--save-policy", "run.policy"], tmp_path).status == 0
    assert read_policy(tmp_path / "run.policy")[1] == pytest.approx(expected, abs=1e-6)


@pytest.mark.parametrize(
    ("mode", "how"),
    [
        (f"{MPI} {ASYNC} --agreement server", "hang"),
        (f"{THREADS} {ASYNC} --agreement server", "raise"),
        (f"{PROCESSES} --agreement server", "hang"),
        (f"{PROCESSES} --agreement server", "kill"),
        (f"{PROCESSES} --agreement gossip", "kill"),
    ],
)
def test_a_run_that_is_cut_short_saves_what_was_learned(tmp_path, mode, how):
    options = "--algorithm a2c --preset tuned --envs 2 --steps-per-round 16"
    untrained = saved_parameters(tmp_path, f"{UNEVEN}:Shifted", options, "--rounds 1 --learning-rate 0")
    words = f"{UNEVEN}:Mishap --env-arg how={how} --env-arg at=200 {options} {mode} --agree-every 1000000".split()
    program = Program(["train", *small(words), *words, "--rounds", "1000000", "--save-policy", "run.policy"], tmp_path)
    if how == "hang":
        program.await_condition((tmp_path / "happened").exists, "reach the step that hangs")
        program.interrupt()
    assert program.finish().status != 0
    assert np.abs(read_policy(tmp_path / "run.policy")[1] - untrained).max() > 1e-3


@pytest.mark.parametrize("mode", [THREADS, MPI, f"{PROCESSES} --agreement gossip", f"{MPI} --agreement server"])
def test_a_late_worker_explores_as_the_whole_run_does(tmp_path, mode):
    """Without learning, the greedy action for one observation never changes, so any other action is exploration."""
    options = "--algorithm dqn --learning-rate 0 --epsilon-start 1 --epsilon-end 0 --epsilon-steps 320 --min-share 0"
    size = "--envs 2 --steps-per-round 32 --rounds 25"
    train(tmp_path, f"{UNEVEN}:Late --env-arg lead=400", options, size, ASYNC, mode)
    after_first_rollout = (tmp_path / "actions").read_text()[16:]
    assert len(after_first_rollout) >= 32
    assert len(set(after_first_rollout[::2])) == len(set(after_first_rollout[1::2])) == 1


SLOW = "--step-cost wait:20us --slow-worker 1:500 --envs 2 --steps-per-round 2 --rounds 200 --algorithm a2c"
SLOW += " --preset default"


def shares(record):
    steps = record["worker_steps"]
    return [count * len(steps) / sum(steps) for count in steps]


@pytest.mark.parametrize(
    "mode",
    [
        THREADS,
        f"{PROCESSES} --algorithm dqn --env CartPole-v1",
        f"{MPI} --max-lag 1000",
        f"{THREADS} --max-lag 1 --on-max-lag drop",
        f"{THREADS} --agreement hogwild --slow-worker 0:500",
        f"{PROCESSES} --agreement hogwild",
        f"{MPI} --agreement server",
        f"{MPI} --agreement gossip",
    ],
)
def test_no_worker_has_less_than_an_eighth_of_an_equal_share(tmp_path, mode):
    # One rollout may be under way when the run ends.
    assert min(shares(train(tmp_path, SLOW, ASYNC, mode))) >= 1 / 8 - 2 / 200


@pytest.mark.parametrize("mode", [THREADS, f"{PROCESSES} --agreement gossip", f"{MPI} --agreement server"])
def test_a_larger_share_can_be_asked_for(tmp_path, mode):
    assert min(shares(train(tmp_path, SLOW, ASYNC, mode, "--min-share 0.5 --rounds 60"))) >= 0.5 - 2 / 60


@pytest.mark.parametrize("mode", [THREADS, MPI])
def test_a_stale_last_merge_does_not_undo_the_policy(tmp_path, mode):
    """At rate 1, the server ends with the parameters of the worker that merges last, and that one has learned least."""
    options = f"{UNEVEN}:Late --env-arg lead=790 --algorithm a2c --envs 2 --steps-per-round 16 --rounds 50"
    record = train(
        tmp_path,
        options,
        ASYNC,
        mode,
        "--agreement server --merge-rate 1 --learning-rate 0.01 --min-share 0",
        "--evaluation-action sampled --final-episodes 50 --evaluation-envs 1",
    )
    assert record["final_evaluation"]["mean"] > 3.5  # chance earns 2, and the best policy 4


@pytest.mark.parametrize(
    "mode",
    [
        f"{THREADS} --agreement server --agree-every 40",
        f"{MPI} --agreement gossip --agree-every 50 --stop-after 30",
        f"{PROCESSES} --agreement server --agree-every 40 --evaluate-every 2 --stop-at-return 0",
        f"{THREADS} --agreement server",
    ],
)
def test_workers_that_rarely_synchronise_save_the_variance_of_all_samples(tmp_path, mode):
    size = "--envs 2 --steps-per-round 128 --rounds 40 --normalise-observations true"
    variance = saved_parameters(tmp_path, f"{UNEVEN}:Shifted", size, mode)[-2]
    assert variance == pytest.approx(26, rel=0.05)
