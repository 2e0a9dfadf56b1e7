"""The options that both runners of tables share, the manual's examples, and what the summary says of the optimum."""

import re

import gymnasium
import numpy as np
import pytest
from program import ROOT, run
from tabular_runs import learn

import prl

RUNNERS = pytest.mark.parametrize("runner", ["--experience agents", "--experience rollouts"])
TAXI = "--algorithm q-learning --env Taxi-v4"


def train(folder, options):
    outcome = run(["train", *options.split()], folder)
    assert outcome.status == 0, outcome.errors
    return outcome


def optimum_and_own(output):
    line = re.search(r"^  optimum .*", output, re.MULTILINE)[0]
    return [float(number) for number in re.findall(r"-?\d+\.\d+", line)]


def digest(record):
    return record.get("values_digest") or record["parameters_digest"]


def examples():
    """The options of each example on a built-in task, in the manual and in the help."""
    pages = [ROOT / "README.md", ROOT / "runner/program.cpp", *sorted((ROOT / "docs").glob("*.md"))]
    pattern = r"(?:prl train |\| `)((?:--\S+ \S+ )*--algorithm (?:q-learning|sarsa) --env [A-Z][^`\\\n]*)"
    return [options for page in pages for options in re.findall(pattern, page.read_text())]


@pytest.mark.parametrize("options", examples())
def test_an_example_comes_near_the_optimum(tmp_path, options):
    if "--collect gpu" in options:
        options += " --gpu-kernels host"
    outcome = train(tmp_path, options)
    optimum, own = optimum_and_own(outcome.output)
    # SARSA takes the safe path along the cliff, which is four steps longer.
    assert own >= (-17 if "Cliff" in options else 0.9 * optimum)
    assert "advice" not in outcome.output
    assert "epsilon" not in outcome.errors


@RUNNERS
def test_the_summary_has_the_returns_that_gymnasiums_model_gives(tmp_path, runner):
    output = train(
        tmp_path, f"--algorithm q-learning --env FrozenLake-v1 --steps 9k --save-policy table {runner}"
    ).output
    greedy = prl.load_policy(tmp_path / "table").table.argmax(axis=1)
    model = gymnasium.make("FrozenLake-v1").unwrapped.P

    def value(state, action, later):
        return sum(p * (reward + (0 if ended else later[to])) for p, to, reward, ended in model[state][action])

    best = own = np.zeros(16)
    for _ in range(100):
        best = [max(value(state, action, best) for action in range(4)) for state in range(16)]
        own = [value(state, greedy[state], own) for state in range(16)]
    assert optimum_and_own(output) == pytest.approx([best[0], own[0]], rel=0.006)


def test_the_exact_return_of_an_endless_task_is_the_mean_of_many_episodes(tmp_path):
    output = train(tmp_path, "--algorithm q-learning --env RandomMdp-S8-A2 --final-episodes 300").output
    mean, error = map(float, re.search(r"return +(\S+) \+- (\S+)", output).groups())
    assert optimum_and_own(output)[1] == pytest.approx(mean, abs=4 * error + 0.1)


@RUNNERS
def test_an_unsolved_task_gets_advice(tmp_path, runner):
    assert "--preset tuned" in train(tmp_path, f"{TAXI} {runner} --preset basic --steps 10k").output


@pytest.mark.parametrize("preset", ["basic", "table", "tuned"])
def test_a_preset_means_the_same_in_both_runners(tmp_path, preset):
    agents = learn(tmp_path, TAXI, f"--preset {preset} --steps 2560")["configuration"]["hyperparameters"]
    rollouts = learn(tmp_path, TAXI, f"--preset {preset} --steps 2560 --experience rollouts")["configuration"]
    assert agents["step_size"] == rollouts["hyperparameters"]["step_size"]
    # One writes 100000 and the other 1e+05.
    schedules = [settings["epsilon"].split(":")[1:] for settings in (agents, rollouts["hyperparameters"])]
    assert list(map(float, schedules[0])) == list(map(float, schedules[1]))


@pytest.mark.parametrize(("runner", "counted"), [("agents", 512), ("rollouts", 2048)])
def test_both_runners_take_the_same_words(tmp_path, runner, counted):
    base = f"{TAXI} --experience {runner} --steps 4096"
    expected = digest(learn(tmp_path, base, f"--agents 4 --step-size constant:0.5 --epsilon linear:1:0:{counted}"))
    assert digest(learn(tmp_path, base, "--envs 4 --step-size 0.5 --epsilon linear:1:0:50%")) == expected
    (tmp_path / "run.toml").write_text('envs = 2\nstep_size = 0.5\nepsilon = "total:1:0:2048"')
    assert digest(learn(tmp_path, base, "--config run.toml --agents 4")) == expected

    record = learn(tmp_path, base, "--workers 2 --epsilon 0.25 --look-every 1024 --evaluation-episodes 3")
    assert record["configuration"]["collect"] == "threads"
    assert record["configuration"]["hyperparameters"]["epsilon"] == "constant:0.25"
    assert any("evaluation_return" in point for point in record["curve"])


@pytest.mark.parametrize(("more", "status"), [("--evaluate-every 4", 0), ("--evaluate-every 1", 2), ("--config f", 2)])
def test_two_intervals_of_evaluation_must_agree(tmp_path, more, status):
    (tmp_path / "f").write_text("evaluate_every = 0")
    words = f"train {TAXI} --experience rollouts --steps 1k --steps-per-round 256 --look-every 1000 {more}"
    outcome = run(words.split(), tmp_path)
    assert (outcome.status, "--look-every" in outcome.errors) == (status, status != 0)


@RUNNERS
def test_a_longer_resumed_run_keeps_its_schedule(tmp_path, runner):
    base = f"{TAXI} {runner} --preset tuned --look-every 1024 --evaluation-episodes 2"
    whole = learn(tmp_path, base, "--steps 8192 --epsilon total:1:0.1:2048")
    learn(tmp_path, base, "--steps 4096 --checkpoint saved")
    for again in ("", "--preset tuned", "--epsilon linear:1:0.1:50%"):
        resumed = learn(tmp_path, "--resume saved --steps 8192", again)
        assert digest(resumed) == digest(whole)
        assert resumed["curve"][-1]["evaluation_return"] == whole["curve"][-1]["evaluation_return"]


@pytest.mark.parametrize(
    ("options", "warns"),
    [
        ("sarsa --experience rollouts", True),
        ("sarsa --epsilon linear:1:0:50000", True),
        ("q-learning --agents 16 --epsilon linear:1:0:10000", True),
        ("q-learning --collect gpu --gpu-kernels host --epsilon linear:1:0:10000", True),
        ("q-learning --experience rollouts", False),
        ("sarsa --experience rollouts --warmup-rounds 1", False),
        ("sarsa --experience rollouts --epsilon linear:1:0.1:10000", False),
        ("sarsa --agents 16 --epsilon linear:1:0:50%", False),
        ("sarsa --agents 16", False),
    ],
)
def test_a_schedule_that_cannot_finish_gets_a_warning(tmp_path, options, warns):
    record = learn(tmp_path, f"--env Taxi-v4 --steps 20k --final-episodes 0 --algorithm {options}")
    assert any("--epsilon" in warning for warning in record["warnings"]) == warns


def test_a_change_of_runner_is_printed(tmp_path):
    assert "--experience rollouts" in train(tmp_path, f"{TAXI} --steps 1k --workers auto").errors
    assert "--experience" not in train(tmp_path, f"{TAXI} --steps 1k --workers auto --experience rollouts").errors


@RUNNERS
@pytest.mark.parametrize(
    ("setting", "way_on"),
    [
        ("episodes = 500", "--steps"),
        ("epsilon_decay = 0.99", "--epsilon,"),
        ("alpha = 0.1", "--step-size"),
        ("epsilon = 2", "[0, 1]"),
        ('epsilon = "linear:1:0:0%"', "0%"),
        ('preset = "tund"', "tuned"),
        ("look_every = 0", "at least 1"),
    ],
)
def test_a_refusal_names_a_way_on(tmp_path, runner, setting, way_on):
    (tmp_path / "run.toml").write_text(setting)
    typed = "--" + setting.replace("_", "-").replace(" = ", "=").replace('"', "")
    for source in (typed, "--config run.toml"):
        outcome = run(f"train {TAXI} {runner} {source}".split(), tmp_path)
        assert outcome.status == 2
        assert way_on in outcome.errors
