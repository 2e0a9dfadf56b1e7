"""What a resumed run may change, and what stays of the file that it resumes from."""

import resource
import shlex
import signal
import subprocess

import checkpoint_file
import pytest
from program import PRL, ROOT, read_json, run, train

NETWORK = "--env CartPole-v1 --rounds 6"
TABLE = "--algorithm q-learning --env FrozenLake-v1 --preset tuned --epsilon 0.5 --progress none"


def succeeds(folder, options):
    outcome = run(f"train {options} --record record.json".split(), folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")


def test_other_evaluations_leave_the_parameters_as_they_are(tmp_path):
    whole = train(tmp_path, NETWORK)
    train(tmp_path, NETWORK, "--solved-return 1 --stop-after 3 --checkpoint state")
    evaluations = "--evaluate-every 2 --evaluation-episodes 3 --final-episodes 5 --evaluation-action sampled"
    resumed = train(tmp_path, "--resume state --solved-return 9999 --stop-at-return 9999", evaluations)
    assert resumed["parameters_digest"] == whole["parameters_digest"]
    assert resumed["final_evaluation"]["episodes"] == 5
    assert [point["round"] for point in resumed["curve"] if "evaluation_return" in point] == [4, 6]
    assert resumed["first_episode_above"]["steps"] is None


def test_a_table_may_get_other_evaluations(tmp_path):
    succeeds(tmp_path, f"{TABLE} --steps 1000 --evaluation-episodes 2 --checkpoint state")
    resumed = succeeds(tmp_path, "--resume state --steps 2000 --evaluation-episodes 3")
    assert resumed["values_digest"] == succeeds(tmp_path, f"{TABLE} --steps 2000")["values_digest"]


def fill_the_disk():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (512, 512))


def test_the_resumed_file_stays_until_its_successor_is_written(tmp_path):
    task = "--env CartPole-v1 --hidden 4 --envs 2 --steps-per-round 500 --minibatch 500"
    for seed in (1, 2):
        succeeds(tmp_path, f"{task} --steps 1000 --seed {seed} --checkpoint state")
    before = {path.name: path.read_bytes() for path in tmp_path.glob("state*")}
    resume = "--resume state.previous --checkpoint state --steps 2000"
    words = [PRL, "train", *resume.split()]
    failed = subprocess.run(words, cwd=tmp_path, preexec_fn=fill_the_disk, capture_output=True, check=False)
    assert failed.returncode == 1
    assert {path.name: path.read_bytes() for path in tmp_path.glob("state*")} == before

    succeeds(tmp_path, resume)
    assert checkpoint_file.read(tmp_path / "state").header["settings"]["/seed"] == 1
    assert (tmp_path / "state.previous").read_bytes() == before["state"]


@pytest.mark.parametrize("points", [0, 4])
def test_a_checkpoint_after_many_others_has_the_whole_curve(tmp_path, points):
    """Each checkpoint formats only the points that are new, also while the curve merges its points."""
    options = f"--env CartPole-v1 --rounds 21 --evaluate-every 5 --evaluation-episodes 1 --record-points {points}"
    whole = train(tmp_path, options, "--checkpoint state --checkpoint-every 1")
    resumed = train(tmp_path, "--resume state")
    assert (resumed["curve"], resumed["diagnostics"]) == (whole["curve"], whole["diagnostics"])
    assert resumed["seconds"]["rounds"] == whole["seconds"]["rounds"]


def test_lags_that_counted_rollouts_are_resumed_as_rounds(tmp_path):
    stored = ROOT / "tests/stored/policy-8/actors.checkpoint"
    checkpoint = checkpoint_file.read(stored)
    checkpoint.header["measured"]["lags"] = [[40, 6]]
    checkpoint_file.write(tmp_path / "state", checkpoint)
    resumed = succeeds(tmp_path, "--resume state --stop-after 4")
    assert resumed["schema_version"] == 2
    assert resumed["staleness"][-1] == {"lag": 20, "segments": 6}


@pytest.mark.preloaded("gymnasium", shared=True)
def test_printed_options_can_be_pasted(tmp_path):
    (tmp_path / "my $env.py").write_text((ROOT / "tests/support/saved_envs.py").read_text())
    environment = "py:my $env.py:Counted"
    words = ["train", "--env", environment, "--envs", "1", "--steps-per-round", "32", "--minibatch", "32"]
    (tmp_path / "huge").touch()
    failed = run([*words, "--preset", "d4", "--checkpoint", "it's mine", "--rounds", "9"], tmp_path)
    assert shlex.split(failed.errors.partition("--resume ")[2])[0] == "it's mine"
    refused = run(["train", "--resume", "it's mine"], tmp_path)
    assert refused.errors.partition("give --env ")[2].strip() == shlex.quote(environment)
