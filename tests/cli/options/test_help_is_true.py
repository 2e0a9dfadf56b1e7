"""What the help, the list and the warnings say agrees with what the program does."""

import re

import pytest
from drawn_options import table_of_options
from program import expect_usage_error, run, small, train


@pytest.mark.parametrize("command", ["train", "train --algorithm sarsa", "tune", "evaluate", "list"])
def test_no_section_of_a_help_is_empty(tmp_path, command):
    assert not re.search(r":\n(\n|$)", run([*command.split(), "--help"], tmp_path).output)


def test_the_graphs_that_the_help_calls_synchronous_are_those_refused_otherwise(tmp_path):
    help_of_graph = run(["train", "--help-all"], tmp_path).output.partition("--graph")[2].partition("\n  --")[0]
    named = re.findall(r"[\w-]+", re.search(r"\((.*?)\)", help_of_graph, re.DOTALL)[1])
    words = ["train", *small([]), "--rounds=1", "--collect=threads", "--workers=2", "--agreement=gossip"]
    for graph in table_of_options(False)["--graph"].values:
        outcome = run([*words, "--schedule=async", "--graph", graph], tmp_path)
        assert outcome.status == (2 if graph in named else 0)


def test_the_list_names_what_a_preset_changes_for_an_environment(tmp_path):
    below_fast = re.search(r"\n  fast .*\n(.*)", run(["list"], tmp_path).output)[1]
    used = train(tmp_path, "--preset fast --env Pendulum-v1 --rounds 1")["configuration"]["hyperparameters"]
    for part in ("Pendulum-v1", f"--gamma {used['gamma']}", f"--initial-log-std {used['initial_log_std']}"):
        assert part in below_fast


@pytest.mark.parametrize(("option", "of_each"), [("--target_entropy", "-0.667"), ("--target-entropy", "-2")])
def test_both_spellings_of_the_target_entropy_say_what_they_mean(tmp_path, option, of_each):
    record = train(tmp_path, f"--algorithm sac --env Hopper-v5 --rounds 1 {option} -2")
    assert f"{record['configuration']['hyperparameters']['target_entropy']:.3g}" == of_each
    assert any("entropy" in warning and of_each in warning for warning in record["warnings"])


@pytest.mark.parametrize("command", [[], ["train"], ["profile"], ["reproduce"]])
def test_help_is_also_a_command_and_shows_the_usage_of_the_named_one(tmp_path, command):
    outcome = run(["help", *command], tmp_path)
    assert outcome.status == 0 and outcome.output == run([*command, "--help"], tmp_path).output
    assert " ".join(["usage: prl", *command]) in outcome.output.lower()
    assert "--store-digests" not in outcome.output.partition("--env")[0]


def test_a_missing_command_shows_the_help_and_is_still_bad_input(tmp_path):
    outcome = run([], tmp_path)
    expect_usage_error(outcome, "no command")
    assert run(["--help"], tmp_path).output in outcome.errors
    expect_usage_error(run(["help", "trian"], tmp_path), "trian")
