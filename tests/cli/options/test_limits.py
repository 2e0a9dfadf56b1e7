"""Input beyond prl's limits is refused before it is read or allocated."""

import resource
import subprocess

import pytest
from program import PRL

ADDRESS_SPACE = 2 << 30


def refusal(folder, *words):
    """The outcome of a run that has too little address space for its input."""

    def limit():
        resource.setrlimit(resource.RLIMIT_AS, (ADDRESS_SPACE, ADDRESS_SPACE))

    if subprocess.run([PRL, "--version"], preexec_fn=limit, capture_output=True, check=False).returncode != 0:
        pytest.skip("a sanitizer needs more address space")
    command = [PRL, *words]
    return subprocess.run(
        command, cwd=folder, preexec_fn=limit, capture_output=True, text=True, timeout=60, check=False
    )


def test_a_million_workers_are_refused(tmp_path):
    outcome = refusal(
        tmp_path, "train", "--workers", "1e6", "--envs", "1e6", "--steps-per-round", "1e6", "--rounds", "1"
    )
    assert outcome.returncode == 2
    assert "--workers" in outcome.stderr


@pytest.mark.parametrize("option", ["--resume", "--learner-from", "--config", "--initial-policy"])
@pytest.mark.parametrize(
    "start",
    [b"", b'prl-checkpoint-6 12 0\n{"items":[]}', b"prl-checkpoint-6 4000000000 0\n"],
    ids=["zeros", "no items", "huge header"],
)
def test_a_huge_file_is_refused_by_its_name(tmp_path, option, start):
    with (tmp_path / "huge").open("wb") as file:
        file.write(start)
        file.truncate(5 << 30)
    outcome = refusal(tmp_path, "train", option, "huge")
    assert outcome.returncode == 2
    assert "huge" in outcome.stderr


def test_the_weights_of_round_robin_actors_count_towards_the_memory(tmp_path):
    mode = ["--workers", "2", "--schedule", "async", "--order", "round-robin", "--queue-depth", "100k"]
    small_rollouts = ["--envs", "2", "--steps-per-round", "2", "--rounds", "1"]
    outcome = refusal(tmp_path, "train", "--algorithm", "a2c", "--hidden", "4096,4096", *mode, *small_rollouts)
    assert outcome.returncode == 2
    assert "--queue-depth" in outcome.stderr
