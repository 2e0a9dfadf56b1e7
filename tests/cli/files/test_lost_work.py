"""Inputs that an output would replace, damaged policies, and repeated signals."""

import json
import math
import os
import random
import signal
import struct
import time

import pytest
from program import LONG_WAIT, ROOT, SMALL, Program, read_json, run, train


@pytest.mark.parametrize("path", ["mine.py", "./folder/../mine.py", "link"])
@pytest.mark.parametrize(
    "words",
    [
        "evaluate other mine.py --record",
        "train --resume mine.py --save-policy",
        "train --initial-policy mine.py --record",
        "train --config mine.py --config other --record",
        "train --env py:mine.py:Env --record",
        "train --algorithm sarsa --resume mine.py --record",
        "train --record mine.py --save-policy",
    ],
)
def test_no_output_replaces_another_file_of_the_command(tmp_path, words, path):
    for name in ("mine.py", "other"):
        (tmp_path / name).write_text("seed = 1")
    if "--resume" in words:
        train(tmp_path, "--rounds 1 --checkpoint mine.py")
    before = (tmp_path / "mine.py").read_bytes()
    (tmp_path / "folder").mkdir()
    (tmp_path / "link").symlink_to("mine.py")
    outcome = run([*words.split(), path], tmp_path)
    assert outcome.status == 2 and words.split()[-1] in outcome.errors and "both" in outcome.errors
    assert (tmp_path / "mine.py").read_bytes() == before


def test_any_changed_weight_of_a_policy_is_noticed(tmp_path):
    train(tmp_path, "--rounds 1 --save-policy good")
    content, generator = (tmp_path / "good").read_bytes(), random.Random(1)
    for place in generator.sample(range(content.index(b"\n") + 1, len(content)), 10):
        damaged = bytearray(content)
        damaged[place] ^= 1 << generator.randrange(8)
        (tmp_path / "bad").write_bytes(damaged)
        outcome = run(["evaluate", "bad"], tmp_path)
        assert outcome.status == 2 and "checksum" in outcome.errors


def test_a_released_policy_with_nan_is_refused(tmp_path):
    content = next((ROOT / "tests/stored/f21396c9").glob("*.policy")).read_bytes()
    assert "checksum" not in json.loads(content.partition(b"\n")[0])
    (tmp_path / "bad").write_bytes(content[:-4] + struct.pack("<f", math.nan))
    outcome = run(["evaluate", "bad"], tmp_path)
    assert outcome.status == 2 and "finite" in outcome.errors


def test_a_second_sigterm_costs_an_mpi_run_nothing(tmp_path):
    words = "--collect mpi --workers 2 --warmup-rounds 1 --record run.json --save-policy policy"
    program = Program(["train", *SMALL, *LONG_WAIT, *words.split()], tmp_path)
    program.await_workers(2)
    for _ in range(2):
        os.kill(program.process.pid, signal.SIGTERM)
        time.sleep(0.05)
    program.finish()
    assert read_json(tmp_path / "run.json")["interrupted"] and (tmp_path / "policy").is_file()
