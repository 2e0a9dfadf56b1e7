"""Q-learning and SARSA with --collect gpu, on the host's form of the kernels and on the stand-in for a device."""

import pytest
from program import Program, missing_gpu, read_json, run
from record_schema import faults_of
from stand_in import STAND_IN
from tabular_runs import learn, what_is_learned

HOST = "--collect gpu --gpu-kernels host"
KINDS = [
    "--algorithm q-learning --agents 130",
    "--algorithm sarsa --agents 130",
    "--algorithm q-learning --experience model --batch 300 --subsets 2",
    "--algorithm q-learning --experience pool --pool 5000",
]


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    "task",
    [
        "--env FrozenLake-v1 --epsilon linear:1:0.1:200",
        "--env Taxi-v4 --episode-limit 7",
        "--env CliffWalking-v1 --exploring-starts --episode-limit 0",
    ],
)
def test_the_kernels_repeat_the_serial_run(tmp_path, kind, task):
    options = f"{kind} {task} --step-size constant:0.3 --steps 50001"
    assert what_is_learned(learn(tmp_path, options, HOST)) == what_is_learned(learn(tmp_path, options))


def test_falling_step_sizes_differ_from_the_serial_run_by_rounding(tmp_path):
    options = "--algorithm q-learning --experience model --step-size power:0.6"
    assert learn(tmp_path, options, HOST)["error"] == pytest.approx(learn(tmp_path, options)["error"], rel=1e-4)


def test_the_default_agents_approach_the_optimum_and_stop_there(tmp_path):
    task = "--env RandomMdp-S16-A4 --gamma 0.8 --epsilon constant:0.5 --steps 5000000 --stop-at-error 0.1"
    record = learn(tmp_path, "--algorithm q-learning", task, HOST)
    assert record["error"] <= 0.1 < record["curve"][-2]["error"]
    assert record["gpu"]["device"] is None
    assert faults_of(record, "tabular") == []


@pytest.mark.parametrize("kind", KINDS)
def test_a_run_on_the_stand_in_resumes_from_its_checkpoint_alone(tmp_path, kind):
    kind += " --preset basic"  # whose epsilon does not depend on --steps
    learn(tmp_path, kind, "--env Taxi-v4 --collect gpu --steps 20000 --checkpoint saved", program=STAND_IN)
    resumed = learn(tmp_path, "--resume saved --steps 50000", program=STAND_IN)
    assert what_is_learned(resumed) == what_is_learned(learn(tmp_path, kind, HOST, "--env Taxi-v4 --steps 50000"))
    assert resumed["gpu"]["device"]
    assert faults_of(resumed, "tabular") == []


def test_an_interrupted_run_resumes_bitwise(tmp_path):
    options = f"--algorithm sarsa {HOST} --preset basic --look-every 200000"
    saving = "--steps 1000000000000 --checkpoint saved --checkpoint-every 1 --record stopped.json"
    program = Program(f"train {options} {saving}".split(), tmp_path)
    program.await_condition((tmp_path / "saved").exists, "save a checkpoint")
    program.process.terminate()
    program.finish()
    steps = read_json(tmp_path / "stopped.json")["counts"]["environment_steps"] + 5000
    resumed = learn(tmp_path, f"--resume saved --steps {steps}")
    assert resumed["values_digest"] == learn(tmp_path, options, f"--steps {steps}")["values_digest"]


@pytest.mark.parametrize(
    ("options", "way_on"),
    [
        (f"{HOST} --workers 2", "--agents"),
        (f"{HOST} --replay 10", "--experience pool"),
        (f"{HOST} --step-cost busy:1us", "--collect threads"),
        (f"{HOST} --agreement server", "--agreement shared"),
        ("--gpu-kernels host", "--collect gpu"),
    ],
)
def test_a_refusal_names_a_way_on(tmp_path, options, way_on):
    outcome = run(["train", "--algorithm", "q-learning", *options.split()], tmp_path)
    assert outcome.status == 2
    assert way_on in outcome.errors


def test_a_machine_without_a_gpu_is_told_of_the_hosts_kernels(tmp_path):
    outcome = run(["train", "--algorithm", "sarsa", "--collect", "gpu"], tmp_path)
    assert (outcome.status != 0) == bool(missing_gpu())
    assert ("--gpu-kernels host" in outcome.errors) == bool(missing_gpu())
