"""Any combination of options trains, saves, resumes and exports, or is refused with status 2 and an option's name.

A refused draw is changed and tried again until it trains.

The draws come from --help-all, so a new option joins them. After you add one, run thousands under the sanitizers:

    make build
    make prl PRESET=asan-ubsan CMAKE_ARGS=-DCMAKE_CXX_FLAGS=-D_GLIBCXX_ASSERTIONS
    ninja -C build-asan-ubsan prl_torch_library
    export PRL_BUILD_DIR=build-asan-ubsan PRL_SCREENING_BUILD_DIR=build PRL_DRAWS=2000
    .venv/bin/python -m pytest -n auto tests/cli/options/test_combinations.py

The screening build speeds up three draws of four, which then omit the leak check. PRL_FIRST_DRAW=N starts at seed N.
"""

import os
import re
import shlex
from pathlib import Path

import numpy as np
import pytest
from drawn_options import Draw, table_of_options, words_of
from program import PRL, read_json, run
from safetensors.numpy import load_file

from prl import export

FIRST_SEED = int(os.environ.get("PRL_FIRST_DRAW", "0"))
DRAWS = int(os.environ.get("PRL_DRAWS", "30"))
# A release build. Under the sanitizers a launch costs ten times as much, mostly for its start and its leak check, and
# half of all launches are refusals. With this, only some draws get sanitized refusals and leak checks.
SCREENING_BUILD = os.environ.get("PRL_SCREENING_BUILD_DIR")
UNSCREENED_EVERY = 4


def outcome_of(folder, command, options, program=PRL):
    words = [command, *words_of(options)]
    print("prl", shlex.join(words))
    outcome = run(words, folder, program=program)
    assert not re.search(r"Sanitizer|runtime error|Assertion", outcome.errors), outcome.errors
    return outcome


def refusal_of(folder, draw, options, program=PRL):
    """The message; None if it has trained."""
    outcome = outcome_of(folder, "train", options, program)
    if outcome.status == 0:
        return None
    assert outcome.status == 2, outcome.errors
    message = outcome.own_errors[-1]
    assert any(name in draw.table for name in re.findall(r"--[a-z-]+", message)), message
    print("refused:", message)
    return message


def record_of(folder, options, command="train"):
    outcome = outcome_of(folder, command, options | {"--record": "later.json"})
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "later.json")


def train_first_half(folder, draw, program=PRL):
    half = {"--steps": "720"} if draw.tabular else {"--rounds": "4", "--stop-after": "2", "--save-policy": "policy"}
    files = {"--record": "first.json", "--checkpoint": "checkpoint"}
    while refusal := refusal_of(folder, draw, draw.options | half | files, program):
        # Learners on a GPU and some asynchronous tables have no checkpoints.
        if "--checkpoint" in files and "--checkpoint" in re.findall(r"--[a-z-]+", refusal):
            del files["--checkpoint"]
        else:
            assert draw.react_to(refusal), refusal
    return read_json(folder / "first.json")


def resumes_exactly(configuration):
    """As docs/training.md promises."""
    in_python = ":" in configuration["environment"]
    return configuration["schedule"] != "free-running" and not in_python and not configuration["cut_stragglers"]


def check_resuming(folder, draw, first):
    """The checkpoint alone must bring back every option."""
    again = {"--resume": "checkpoint", "--env": draw.options["--env"]}
    if draw.tabular:
        resumed = record_of(folder, again | {"--steps": "1440"})
        assert resumed["configuration"] | {"steps": 0} == first["configuration"] | {"steps": 0}
        return
    resumed = record_of(folder, again)
    assert resumed["configuration"] == first["configuration"]
    if resumes_exactly(first["configuration"]):
        whole = record_of(folder, draw.options | {"--rounds": "4", "--checkpoint": "whole"})
        assert resumed["parameters_digest"] == whole["parameters_digest"]


def check_policy(folder, draw):
    assert export.main([str(folder / "policy")]) == 0
    tensors = load_file(folder / "policy.safetensors")
    assert tensors and all(np.isfinite(tensor).all() for tensor in tensors.values())
    again = draw.options | {"--rounds": "4", "--checkpoint-every": "0"}
    use = draw.random.choice(["evaluate", "--initial-policy", "--learner-from"])
    if use == "evaluate":
        record_of(folder, {"--policy": "policy", "--env": draw.options["--env"], "--episodes": "2"}, use)
    elif use == "--initial-policy":
        record_of(folder, again | {use: "policy"})
    else:
        refusal = refusal_of(folder, draw, again | {use: "checkpoint"})
        assert "another run" not in (refusal or "")


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + DRAWS))
def test_a_drawn_combination(tmp_path, monkeypatch, seed):
    draw = Draw(seed)
    if SCREENING_BUILD and seed % UNSCREENED_EVERY != 0:
        (tmp_path / "screening").mkdir()
        train_first_half(tmp_path / "screening", draw, Path(SCREENING_BUILD).resolve() / "prl")
        monkeypatch.setenv("ASAN_OPTIONS", "detect_leaks=0:malloc_context_size=0", prepend=":")
    first = train_first_half(tmp_path, draw)
    print("trained with:", *draw.drawn)
    if (tmp_path / "checkpoint").exists():
        check_resuming(tmp_path, draw, first)
    if not draw.tabular:
        check_policy(tmp_path, draw)


def test_the_table_is_read_from_the_help():
    networks = table_of_options(False)
    assert networks["--dueling"].algorithms == {"dqn"}
    assert "halving-doubling" in networks["--all-reduce"].values
    assert networks["--slow-worker"].values == ["1:4"]
    assert "gradients" in table_of_options(True)["--agreement"].values
