"""A module of --network learns on the stand-in for a GPU, which is as strict in Python as in prl."""

import subprocess

import numpy as np
import pytest
from fork_server import forking_python
from program import ROOT, counted, read_json, run
from record_schema import faults_of
from stand_in import logged_copies, python_with_stand_in, torch_folder, without_libtorch

NETWORKS = f"py:{ROOT}/tests/support/stand_in_networks.py"
PARTS = f"--env py:{ROOT}/tests/support/user_networks.py:Parts --network {NETWORKS}:for_parts"
SMALL = "--envs 2 --steps-per-round 32 --rounds 2 --learning-rate 0.001 --progress none --record run.json"

MISTAKES = """
import ctypes, resource, torch, stand_in_networks
ones = torch.ones(2, 2).to("cuda")
print((ones @ ones).sum().item(), flush=True)
host = ones.cpu()
for mistake in (lambda: ones @ host, lambda: host.add_(ones), lambda: torch.cat([ones, host])):
    try:
        mistake()
    except RuntimeError:
        print("refused", flush=True)
resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
print(ctypes.c_float.from_address(ones.data_ptr()).value)
"""


def test_the_stand_in_refuses_mixed_tensors_and_cannot_be_read(tmp_path):
    done = subprocess.run([python_with_stand_in(tmp_path), "-c", MISTAKES], capture_output=True, text=True, check=False)
    assert done.stdout.split() == ["8.0", "refused", "refused", "refused"] and done.returncode != 0


@pytest.fixture
def python(tmp_path, monkeypatch):
    monkeypatch.setenv("PRL_STAND_IN_GPUS", "2")
    monkeypatch.setenv("PRL_STAND_IN_LOG", str(tmp_path / "log"))
    with forking_python("torch", python=python_with_stand_in(tmp_path)) as program:
        yield program


def weights(folder, name, count):
    return np.frombuffer((folder / name).read_bytes().split(b"\n", 1)[1], np.float32, count)


@pytest.mark.parametrize(
    "options",
    [
        f"{PARTS} --epochs 1 --minibatch 16 --evaluate-every 2 --evaluation-episodes 1",
        f"--network {NETWORKS}:mlp --algorithm vtrace --collect processes --workers 2 --inference learner",
    ],
    ids=["workers", "central-inference"],
)
def test_a_module_learns_on_the_chosen_gpu_what_it_learns_on_the_cpu(tmp_path, python, options):
    program = without_libtorch(tmp_path / "build")
    words = f"train {options} {SMALL} --python {python}".split()
    for device, policy in (("cpu", "cpu"), ("cuda:1", "gpu")):
        outcome = run([*words, "--device", device, "--save-policy", policy], tmp_path, program=program)
        assert outcome.status == 0, outcome.errors
    record = read_json(tmp_path / "run.json")
    count = record["module"]["parameters"]
    assert weights(tmp_path, "gpu", count) == pytest.approx(weights(tmp_path, "cpu", count), abs=1e-4)
    # Only the learner's interpreter has used a GPU.
    assert [gpu for _, gpu in {(copy.process, copy.gpu) for copy in logged_copies(tmp_path / "log")}] == [1]
    assert counted(record, "gradients")[0] > 4 * count * record["counts"]["updates"]
    assert (record["gpu"]["learner"], record["gpu"]["peak_memory_bytes"]) == ("autograd", 4096)
    assert not record["module"]["exact"] and faults_of(record, "train") == []


def test_dqn_uploads_a_module_s_weights_once_an_update(tmp_path, python):
    program = without_libtorch(tmp_path / "build")
    options = f"--algorithm dqn --env CartPole-v1 --network {NETWORKS}:mlp --network-arg action_values=true"
    words = f"train {options} {SMALL} --batch 8 --learning-starts 0 --final-episodes 0 --python {python}".split()
    for device in ("cpu", "cuda"):
        outcome = run([*words, "--device", device, "--save-policy", device], tmp_path, program=program)
        assert outcome.status == 0, outcome.errors
    record = read_json(tmp_path / "run.json")
    count, updates = record["module"]["parameters"], record["counts"]["updates"]
    assert weights(tmp_path, "cuda", count) == pytest.approx(weights(tmp_path, "cpu", count), abs=1e-4)
    uploads = [copy.size for copy in logged_copies(tmp_path / "log") if copy.direction != "to-host"]
    # A few uploads belong to the start.
    assert updates <= uploads.count(4 * count) < 1.5 * updates


@pytest.mark.preloaded("torch", shared=True)
def test_an_interpreter_whose_torch_has_no_gpu_says_so(tmp_path):
    torch_folder()
    words = f"train --network py:{ROOT}/tests/support/user_networks.py:mlp --device cuda {SMALL}".split()
    outcome = run(words, tmp_path, program=without_libtorch(tmp_path / "build"))
    assert outcome.status == 1 and "finds no GPU" in outcome.errors
