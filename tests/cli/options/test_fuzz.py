"""Seeded mutations of policies, checkpoints and option values: prl runs or says why not, and never crashes.

For a longer search under the sanitizers, set PRL_FUZZ_CASES=2000 and PRL_BUILD_DIR=build-asan-ubsan.
"""

import json
import os
import random
import re

import checkpoint_file
import pytest
from program import SMALL_ROUND, run, small

CASES = int(os.environ.get("PRL_FUZZ_CASES", "40"))
VALUES = [None, True, -1, 0, 3, 0.5, -(2**63), 2**64 - 1, 1e300, "", "x", "{}", [], [0], [[]], {}]
TEXTS = [
    "",
    " ",
    "-1",
    "0",
    "3",
    "nan",
    "inf",
    "1e999",
    "9" * 30,
    "1e",
    ":",
    ",",
    "x",
    "{}",
    "%s",
    "[",
    "wait:",
    "top-k:",
    "é",
]


def places(node):
    if isinstance(node, dict | list):
        for key in node if isinstance(node, dict) else range(len(node)):
            yield node, key
            yield from places(node[key])


def mutated(text, generator):
    header = json.loads(text)
    node, key = generator.choice(list(places(header)))
    value = generator.choice(VALUES)
    if value is None and generator.random() < 0.5:
        del node[key]
    else:
        node[key] = value
    return json.dumps(header).encode(), (key, value)


def assert_survives(folder, words, case):
    outcome = run(words, folder)
    assert outcome.status == 0 or (outcome.status in (1, 2) and outcome.own_errors), (case, outcome)
    assert not re.search(r"Sanitizer|runtime error|json\.exception|basic_string|vector::", outcome.errors), (
        case,
        outcome.errors,
    )


def test_policy_headers(tmp_path):
    run(["train", *small([]), "--rounds", "1", "--normalise-observations", "true", "--save-policy", "good"], tmp_path)
    header, _, weights = (tmp_path / "good").read_bytes().partition(b"\n")
    for seed in range(CASES):
        changed, case = mutated(header, random.Random(seed))
        (tmp_path / "bad").write_bytes(changed + b"\n" + weights)
        assert_survives(tmp_path, ["evaluate", "bad", "--episodes", "1"], case)


@pytest.mark.parametrize(
    "algorithm",
    ["ppo", "dqn --replay prioritised --replay-capacity 99 --n-step 2", "q-learning --replay 9 --replay-batch 2"],
)
def test_checkpoint_headers_with_a_valid_checksum(tmp_path, algorithm):
    words = ["--algorithm", *algorithm.split()]
    words += ["--look-every", "100"] if "q-learning" in words else [*small(words), "--hidden", "4"]
    run(["train", *words, "--steps", "256", "--checkpoint", "good"], tmp_path)
    line, _, body = (tmp_path / "good").read_bytes().partition(b"\n")
    size = int(line.split()[1])
    for seed in range(CASES):
        header, case = mutated(body[:size], random.Random(seed))
        changed, length = header + body[size:], len(header) if seed > 0 else 2**64 - 1
        (tmp_path / "bad").write_bytes(
            f"{checkpoint_file.FORMAT} {length} {checkpoint_file.checksum_of(changed)}\n".encode() + changed
        )
        assert_survives(tmp_path, ["train", "--resume", "bad", "--steps", "512", "--record", "record.json"], case)


@pytest.mark.parametrize("algorithm", ["ppo", "dqn", "sarsa"])
def test_option_values(tmp_path, algorithm):
    words = ["train", "--algorithm", algorithm]
    options = re.findall(r"^  (--[a-z-]+) (?!FILE)\S", run([*words, "--help-all"], tmp_path).output, re.MULTILINE)
    words += ["--steps", "256", *([] if algorithm == "sarsa" else [*SMALL_ROUND, "--env", "CartPole-v1"])]
    for seed in range(CASES):
        generator = random.Random(f"{algorithm} {seed}")
        case = [generator.choice(options), "".join(generator.choices(TEXTS, k=generator.choice([1, 1, 2])))]
        assert_survives(tmp_path, [*words, *case], case)
