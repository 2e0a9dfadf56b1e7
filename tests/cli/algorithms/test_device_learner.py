"""LibTorch's learners on the stand-in for a GPU, against the CPU's learners."""

import numpy as np
import pytest
from program import ENVIRONMENTS, ROOT, ROUND_STEPS, counted, expect_usage_error, read_json, run, small, train
from record_schema import faults_of
from stand_in import SHORT_REPLAY, STAND_IN, logged_copies, train_on_stand_in

# An update moves most weights by about the learning rate, which is ten times the tolerance.
RUN = "--rounds 3 --learning-rate 0.001"
TOLERANCE = 1e-4
NOISE = f"--env py:{ROOT}/tests/support/image_envs.py:Noise --envs 2 --steps-per-round 20"
NORMALISED = "--normalise-observations true --normalise-rewards true"
ANNEALED = "--anneal-learning-rate true --anneal-clip true"
# Pendulum's episodes are truncated after 200 steps.
TRUNCATED = "--env Pendulum-v1 --envs 2 --steps-per-round 500"
# The GPU shuffles its own rollouts in another order than the CPU, which one minibatch does not show.
WHOLE_ROUND = f"--minibatch {ROUND_STEPS} --epochs 2"
SDE = "--sde true --initial-log-std -2"
PROCESSES = "--collect processes --workers 2"
SAC = f"--algorithm sac --env Pendulum-v1 {SHORT_REPLAY}"
DQN = f"--algorithm dqn {SHORT_REPLAY}"
SOFT_DQN = f"{DQN} {NORMALISED} --tau 0.02 --target-interval 2 --anneal-learning-rate true"
PRIORITISED = f"{DQN} --replay prioritised --first-priority error --n-step 3 --train-every 32"
REINFORCE = "--algorithm reinforce --env CartPole-v1"
# With less damping, conjugate gradient magnifies rounding so much that one shard and two differ on the CPU too.
TRPO = "--algorithm trpo --cg-steps 5 --cg-damping 0.1 --sde false"
SPREAD = "--env simple_spread_v4 --minibatch 256"
AIM = f"--env py:{ROOT}/tests/support/user_envs.py:Aim"
REWARD_TO_GO = "--returns reward-to-go --gamma 0.99 --normalise-advantages true"
LEAVERS = f"--env py:{ROOT}/tests/support/user_worlds.py:Leavers"


def parameters(path):
    return np.frombuffer(path.read_bytes().split(b"\n", 1)[1], np.float32)


def assert_same_learning(folder, record, expected):
    assert parameters(folder / "gpu") == pytest.approx(parameters(folder / "cpu"), abs=TOLERANCE, rel=TOLERANCE)
    assert record["counts"] == expected["counts"]
    for own, other in zip(record["diagnostics"], expected["diagnostics"], strict=True):
        assert own == pytest.approx(other, rel=0.01, abs=1e-4)
    assert faults_of(record, "train") == []
    assert record["gpu"]["graph_fallbacks"] == 0


@pytest.mark.parametrize(
    ("options", "learner"),
    [
        (f"{TRUNCATED} {NORMALISED} {ANNEALED} --clip 0.02 --epochs 2 --value-hidden 8 {PROCESSES}", "tensors"),
        (f"--env CartPole-v1 {PROCESSES} --inference learner --schedule pipelined --evaluate-every 1", "tensors"),
        # The statistics move so far that the proximal policy reaches its bound.
        (f"{TRUNCATED} {NORMALISED} --lag 2 --clip-value true --epochs 2 --initial-log-std -4", "tensors"),
        (f"{TRUNCATED} --lag 1 --lag-correction decoupled --epochs 2", "tensors"),
        (f"{TRUNCATED} --lag 1 --lag-correction values --epochs 2", "tensors"),
        (f"{NOISE} --minibatch 10 --lag 1", "tensors"),
        (f"--algorithm mappo {SPREAD} --lag 1", "autograd"),
        ("--env CartPole-v1 --algorithm a2c --collect mpi --workers 2", "tensors"),
        (f"{TRUNCATED} {NORMALISED} --algorithm vtrace --collect threads --workers 2 --lag 1", "tensors"),
        # One actor that keeps its first weights makes an asynchronous run repeatable.
        (
            "--env CartPole-v1 --algorithm vtrace --collect processes --schedule async --publish-weights false",
            "tensors",
        ),
        (f"{NOISE} --minibatch 10", "tensors"),
        # An epoch has two sizes of minibatches, and more of one size than a graph takes.
        ("--env CartPole-v1 --hidden 8 --envs 2 --steps-per-round 146 --minibatch 4 --epochs 1", "tensors"),
        # The replay is overwritten within a round.
        (f"{SAC} --replay-capacity 100 --hidden 17,9", "tensors"),
        (f"{NOISE} --algorithm vtrace {PROCESSES} --inference learner", "tensors"),
        (f"{DQN} {PROCESSES}", "tensors"),
        (f"{NOISE} --algorithm dqn --batch 4 --replay-capacity 100", "tensors"),
        ("--env CartPole-v1 --algorithm vtrace --recurrent lstm --steps-per-round 64", "autograd"),
        ("--env Pendulum-v1 --collect mpi --workers 2 --agreement all-reduce", "autograd"),
        ("--env Pendulum-v1 --collect threads --workers 2 --agreement gossip", "autograd"),
        (f"{REINFORCE} {PROCESSES}", "autograd"),
        (f"--algorithm reinforce --env Pendulum-v1 --baseline true {NORMALISED}", "autograd"),
        (f"{SAC} {NORMALISED} --anneal-learning-rate true --learning-starts 300 --value-hidden 8", "tensors"),
        (f"{SAC} {PROCESSES} --inference learner --learn-temperature false --activation tanh", "tensors"),
        (f"{SAC} --collect threads --schedule async --publish-weights false", "tensors"),
        (f"{SAC} {NORMALISED} --shards 3 --learner-threads 3", "autograd"),
        (f"{SAC} --collect mpi --workers 2 --agreement all-reduce", "autograd"),
        (f"{SAC} --collect threads --workers 2 --agreement gossip", "autograd"),
        (f"--algorithm ippo {SPREAD} --trunk shared", "autograd"),
        (f"--algorithm mappo {SPREAD} {PROCESSES} --inference learner", "autograd"),
        # Most of these agents have left, so some minibatches are empty.
        (f"--algorithm mappo {LEAVERS} --env-arg length=50 --minibatch 16 --shards 8", "autograd"),
        (f"{TRPO} --env Pendulum-v1 {NORMALISED} {PROCESSES} --inference learner", "autograd"),
        (f"{TRPO} --env CartPole-v1 --activation relu --collect mpi --workers 2 --agreement all-reduce", "autograd"),
        (f"{SOFT_DQN} --dueling true --double-q true --max-gradient-norm 0.1 --learning-starts 300", "tensors"),
        (f"{PRIORITISED} --double-q false --td-loss squared --target-interval 5", "tensors"),
        (f"{DQN} --collect threads --schedule async --publish-weights false", "tensors"),
        (f"{SOFT_DQN} --shards 2 --learner-threads 2", "autograd"),
        (f"{TRUNCATED} {NORMALISED} {SDE} --lag 1 --epochs 2 --entropy-coefficient 0.01", "tensors"),
        (f"--algorithm a2c --env Hopper-v5 {SDE} --trunk shared {PROCESSES}", "tensors"),
        (f"{SAC} {SDE} --hidden 17,9", "tensors"),
        (f"--algorithm sac --env Hopper-v5 {SHORT_REPLAY} {SDE} --activation tanh", "tensors"),
    ],
    ids=range(40),
)
def test_device_cuda_learns_what_the_cpu_learns(tmp_path, options, learner):
    expected = train(tmp_path, options, RUN, "--save-policy cpu")
    record = train_on_stand_in(tmp_path, options, RUN, "--device cuda --save-policy gpu")
    assert record["gpu"]["learner"] == learner
    assert (record["gpu"]["graph_replays"] > 0) == (learner == "tensors")
    assert_same_learning(tmp_path, record, expected)


@pytest.mark.parametrize(
    ("options", "learner"),
    [
        (f"--env CartPole-v1 {WHOLE_ROUND} {NORMALISED} {ANNEALED} --clip 0.02", "kernels"),
        (f"--env Pendulum-v1 {WHOLE_ROUND} --preset d4 --lag 1", "kernels"),
        (f"{TRUNCATED} {NORMALISED} --minibatch 500 --epochs 2 --lag 2", "libtorch"),
        (f"--env CartPole-v1 {WHOLE_ROUND} --preset d4 {ANNEALED} --clip 0.02", "libtorch"),
        (f"{TRUNCATED} --preset d4-faithful --minibatch 500 --epochs 2", "libtorch"),
        ("--algorithm a2c --preset tuned --trunk separate --value-hidden 8", "libtorch"),
        (f"--algorithm vtrace --preset tuned {TRUNCATED} {NORMALISED}", "libtorch"),
    ],
    ids=range(7),
)
def test_the_gpu_learns_on_the_kernels_memory_what_the_cpu_learns(tmp_path, options, learner):
    expected = train(tmp_path, options, RUN, "--hidden 64,64 --save-policy cpu")
    on_gpu = f"--hidden 64,64 --collect gpu --gpu-learner {learner} --save-policy gpu"
    record = train_on_stand_in(tmp_path, options, RUN, on_gpu)
    assert record["gpu"]["learner"] == learner and record["gpu"]["graph_replays"] > 0
    assert counted(record, "trajectories") == (0, 0)
    assert_same_learning(tmp_path, record, expected)


@pytest.mark.parametrize("options", ["--collect gpu --hidden 64,64 --epochs 1", f"{SAC} --device cuda"])
@pytest.mark.parametrize("fault", ["1", "2"], ids=["the capture fails", "a replay differs"])
def test_a_faulty_graph_is_reported_and_changes_no_result(tmp_path, options, fault):
    sound = train_on_stand_in(tmp_path, options, RUN)
    words = ["train", *small(options.split()), *options.split(), *RUN.split(), "--record", "run.json"]
    # A graph whose capture failed is never freed, on purpose.
    variables = {"PRL_STAND_IN_GRAPHS": fault, "LSAN_OPTIONS": f"detect_leaks={int(fault != '1')}"}
    outcome = run(words, tmp_path, program=STAND_IN, environment=variables)
    assert outcome.status == 0 and "CUDA graph" in outcome.errors
    record = read_json(tmp_path / "run.json")
    assert sound["gpu"]["graph_replays"] > 0 and sound["gpu"]["graph_fallbacks"] == 0
    assert record["gpu"]["graph_replays"] == 0 and record["gpu"]["graph_fallbacks"] > 0
    assert record["parameters_digest"] == sound["parameters_digest"]
    assert record["diagnostics"] == sound["diagnostics"]


@pytest.mark.parametrize(
    "options",
    [f"{WHOLE_ROUND} {ANNEALED}", f"--algorithm vtrace {NORMALISED}", f"{WHOLE_ROUND} --preset d4-faithful"],
    ids=range(3),
)
def test_a_checkpoint_of_gpu_rollouts_goes_on_in_either_place(tmp_path, options):
    def resume(*more):
        outcome = run(["train", "--resume", "saved", "--record", "resumed.json", *more], tmp_path, program=STAND_IN)
        assert outcome.status == 0, outcome.errors
        return read_json(tmp_path / "resumed.json")

    def returns(record):
        return [point["training_return"] for point in record["curve"]]

    options = f"--env CartPole-v1 --hidden 64,64 {options} {RUN}"
    whole = train_on_stand_in(tmp_path, options, "--collect gpu --save-policy cpu")
    train_on_stand_in(tmp_path, options, "--collect gpu --checkpoint saved --checkpoint-every 1 --stop-after 2")
    resumed = resume()
    assert resumed["parameters_digest"] == whole["parameters_digest"] and returns(resumed) == returns(whole)
    assert returns(resume("--collect", "serial", "--save-policy", "gpu")) == returns(whole)
    assert parameters(tmp_path / "gpu") == pytest.approx(parameters(tmp_path / "cpu"), abs=TOLERANCE, rel=TOLERANCE)
    train(tmp_path, options, "--checkpoint saved --stop-after 1")
    resumed = resume("--collect", "gpu", "--save-policy", "gpu")
    assert resumed["gpu"]["learner"] != "processor" and returns(resumed) == returns(whole)
    assert parameters(tmp_path / "gpu") == pytest.approx(parameters(tmp_path / "cpu"), abs=TOLERANCE, rel=TOLERANCE)


def test_a_round_crosses_once_and_the_record_says_what_it_cost(tmp_path):
    options = f"--env CartPole-v1 --device cuda --epochs 3 --rounds 4 --warmup-rounds 1 --evaluate-every 1 {NORMALISED}"
    record = train_on_stand_in(tmp_path, options, PRL_STAND_IN_LOG="log")
    copies = logged_copies(tmp_path / "log")
    # Four observations, an action and four more numbers, and a byte for the episode's end.
    round_bytes = ROUND_STEPS * (4 * (4 + 1 + 4) + 1)
    # An epoch needs the order of its rows, and room for its learning rates.
    epoch_bytes = 4 * (ROUND_STEPS + 128)
    assert [copy.size for copy in copies if copy.direction == "from-pinned"] == [round_bytes, *[epoch_bytes] * 3] * 5
    assert counted(record, "trajectories") == (4 * round_bytes, 4)
    weight_bytes = 4 * record["counts"]["parameters"]
    assert sum(copy.direction == "to-host" and copy.size == weight_bytes for copy in copies) == 5
    assert counted(record, "weights") == (4 * weight_bytes, 4)
    assert counted(record, "control") == (4 * 3 * epoch_bytes, 4 * 3)
    assert counted(record, "gradients") == (0, 0)
    # The first weights and Adam's two moments go to the device once.
    assert sum(copy.direction == "from-pageable" for copy in copies) == 3
    assert record["communication"]["trajectories"]["transfer_seconds"] > 0
    (thread,) = record["accounting"]["threads"]
    assert thread["transfer"] > 0 and "optimiser" in record["accounting"]["merged"]
    gpu = record["gpu"]
    assert (gpu["device"], gpu["driver"], gpu["tf32"], gpu["deterministic"]) == (
        "Stand-in for GPU 0",
        "13.0",
        False,
        True,
    )
    assert gpu["peak_memory_bytes"] > round_bytes + 4 * weight_bytes


def test_sac_sends_each_transition_once_and_then_only_its_draws(tmp_path):
    options = "--device cuda --rounds 4 --warmup-rounds 1 --normalise-observations false --normalise-rewards false"
    record = train_on_stand_in(tmp_path, SAC, options, PRL_STAND_IN_LOG="log")
    copies = logged_copies(tmp_path / "log")
    # A transition has two observations of three values, an action, a reward and a discount.
    assert counted(record, "trajectories") == (4 * ROUND_STEPS * 4 * (2 * 3 + 3), 4)
    # An update has four words, and a slot and two samples of noise for each of 32 rows.
    updates = int(0.1 * 5 * ROUND_STEPS) - int(0.1 * ROUND_STEPS)
    assert counted(record, "control") == (updates * 4 * (4 + 3 * 32), updates)
    # The parameters, the targets and Adam's two moments go to the device once. The parameters come back every round.
    parameter_bytes = 4 * record["counts"]["parameters"]
    assert sum(copy.direction == "from-pageable" for copy in copies) == 4
    assert sum(copy.direction == "to-host" and copy.size == parameter_bytes for copy in copies) == 5
    assert counted(record, "weights") == (4 * parameter_bytes, 4)
    assert counted(record, "gradients") == (0, 0)


@pytest.mark.parametrize(
    "options",
    [
        REINFORCE,
        f"--algorithm ippo {SPREAD}",
        f"--algorithm mappo {SPREAD}",
        f"{SAC} --shards 2",
        f"{TRPO} --env CartPole-v1",
    ],
)
def test_every_copy_of_weights_samples_and_gradients_is_counted(tmp_path, options):
    record = train_on_stand_in(tmp_path, options, "--device cuda --rounds 1", PRL_STAND_IN_LOG="log")
    # A shard's diagnostics are four floats for each of its 16 rows, which no learner counts.
    sizes = [copy.size for copy in logged_copies(tmp_path / "log") if not ("sac" in options and copy.size == 256)]
    counts = [counted(record, purpose) for purpose in record["communication"]]
    assert tuple(map(sum, zip(*counts, strict=True))) == (sum(sizes), len(sizes))
    assert all(counted(record, purpose)[0] > 0 for purpose in ("weights", "trajectories", "gradients"))


@pytest.mark.parametrize(
    ("options", "least_return"),
    [
        # Random actions get about 22 in CartPole, -0.67 in Aim and 0.67 in Leavers.
        (f"{REINFORCE} --hidden 16 --rounds 40 --learning-rate 0.02 {REWARD_TO_GO} --episodes 16 --envs 16", 100),
        (f"{SAC} {AIM} --preset fast --learning-starts 128 --steps 384 --temperature 0.02", -0.05),
        (f"--algorithm ippo {LEAVERS} --hidden 16 --envs 8 --steps-per-round 256 --steps 2048 --minibatch 64", 1.9),
        (f"--algorithm mappo {LEAVERS} --hidden 16 --envs 8 --steps-per-round 256 --steps 2048 --minibatch 64", 1.9),
        ("--algorithm trpo --env CartPole-v1 --hidden 16 --epochs 2 --rounds 12", 100),
    ],
    ids=range(5),
)
def test_a_small_task_is_learned_on_the_device(tmp_path, options, least_return):
    words = f"train {options} --device cuda --final-episodes 20 --progress none --record run.json".split()
    outcome = run(words, tmp_path, program=STAND_IN)
    assert outcome.status == 0, outcome.errors
    assert read_json(tmp_path / "run.json")["final_evaluation"]["mean"] > least_return


def test_every_copy_of_the_autograd_learner_is_counted(tmp_path):
    record = train_on_stand_in(tmp_path, f"{DQN} --shards 2 --device cuda --rounds 1", PRL_STAND_IN_LOG="log")
    sizes = [copy.size for copy in logged_copies(tmp_path / "log")]
    counts = [counted(record, purpose) for purpose in record["communication"]]
    assert tuple(map(sum, zip(*counts, strict=True))) == (sum(sizes), len(sizes))
    assert counted(record, "gradients")[0] > 4 * record["counts"]["parameters"] * record["counts"]["updates"] > 0


def test_a_backward_pass_runs_in_a_thread_with_a_cuda_context(tmp_path):
    words = "train --algorithm a2c --shards 2 --learner-threads 2 --device cuda --rounds 1"
    outcome = run(words.split(), tmp_path, program=STAND_IN)
    assert outcome.status == 0 and "CUDA context" not in outcome.errors


@pytest.mark.parametrize(
    ("options", "learner"),
    [
        (f"{NORMALISED} {ANNEALED}", "tensors"),
        ("--algorithm a2c --anneal-learning-rate true", "tensors"),
        (f"{SAC} {NORMALISED} --anneal-learning-rate true --tau 0.1", "tensors"),
        (REINFORCE, "autograd"),
        (f"--algorithm ippo {SPREAD}", "autograd"),
        (f"--algorithm mappo {SPREAD}", "autograd"),
        (f"{TRPO} --env CartPole-v1", "autograd"),
        (SOFT_DQN, "tensors"),
        (PRIORITISED, "tensors"),
        (f"--env Pendulum-v1 {SDE} --epochs 2", "tensors"),
    ],
    ids=range(10),
)
def test_a_checkpoint_goes_on_with_either_device(tmp_path, options, learner):
    def resume(*more):
        outcome = run(["train", "--resume", "saved", "--record", "resumed.json", *more], tmp_path, program=STAND_IN)
        assert outcome.status == 0, outcome.errors
        return read_json(tmp_path / "resumed.json")

    whole = train_on_stand_in(tmp_path, options, RUN, "--device cuda --save-policy cpu")
    train_on_stand_in(tmp_path, options, RUN, "--device cuda --checkpoint saved --checkpoint-every 1 --stop-after 2")
    assert resume()["parameters_digest"] == whole["parameters_digest"]
    assert "gpu" not in resume("--device", "cpu", "--save-policy", "gpu")
    assert parameters(tmp_path / "gpu") == pytest.approx(parameters(tmp_path / "cpu"), abs=TOLERANCE, rel=TOLERANCE)
    train(tmp_path, options, RUN, "--checkpoint saved --stop-after 1")
    assert resume("--device", "cuda", "--save-policy", "gpu")["gpu"]["learner"] == learner
    assert parameters(tmp_path / "gpu") == pytest.approx(parameters(tmp_path / "cpu"), abs=TOLERANCE, rel=TOLERANCE)


def test_a_preset_with_one_environment_gets_one_for_each_worker(tmp_path):
    words = f"train --preset cleanrl {PROCESSES} --rounds 1 --epochs 1 --record run.json".split()
    assert run(words, tmp_path).status == 0
    record = read_json(tmp_path / "run.json")
    assert record["configuration"]["environments"] == 2 and any("--envs" in warning for warning in record["warnings"])
    expect_usage_error(run([*words, "--envs", "1"], tmp_path), "--envs")


@pytest.mark.parametrize(
    ("options", "named"),
    [
        ("--device gpu", "cuda:1"),
        ("--device cuda:x", "cuda:1"),
        ("--device cuda:-1", "cuda:1"),
        ("--device cuda:1", "cuda:0"),
        ("--device cuda --sde true --shards 2", "--sde false"),
        (f"--device cuda {SAC} --learner-threads 2 --shards 1", "--learner-threads"),
        ("--device cuda --trunk separate --learner-threads 2 --shards 1", "--learner-threads"),
    ],
)
def test_what_the_gpu_cannot_do_is_refused(tmp_path, options, named):
    expect_usage_error(run(["train", "--envs", str(ENVIRONMENTS), *options.split()], tmp_path, program=STAND_IN), named)


def test_a_run_that_emulated_the_gpu_resumes_on_the_cpu(tmp_path):
    train(tmp_path, "--rounds 2 --stop-after 1 --device cuda --gpu-kernels host --checkpoint saved")
    outcome = run(["train", "--resume", "saved", "--device", "cpu"], tmp_path)
    assert outcome.status == 0, outcome.errors
