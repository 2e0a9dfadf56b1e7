"""Input as people type it gives the run of its plain form."""

import os
import random
import subprocess

import pytest
from program import PRL, read_json, run


def record(folder, *words):
    outcome = run(["train", "--progress", "none", *words, "--record", "run.json"], folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "run.json")


SHORT = ["--algorithm=a2c", "--steps=160"]
ASYNCHRONOUS = "--env=CartPole-v1 --collect=threads --workers=2 --schedule=async"
FORMS = [
    ({"steps": "1e3"}, "--steps=1000"),
    ({"steps": "0.8K", "seed": "1.8446744073709551615e19"}, "--steps=800 --seed=18446744073709551615"),
    ({"Steps": "1_200", "seed": "2.5M"}, "--steps=1200 --seed=2500000"),
    (
        {"algorithm": "V-Trace", "env": "cartpole-V1", "preset": "Paper"},
        "--algorithm=vtrace --env=CartPole-v1 --preset=paper",
    ),
    (
        {"optimizer": "RMSProp", "lr": "0.5", "gae_lambda": "0.5"},
        "--optimiser=rmsprop --learning-rate=0.5 --gae-lambda=0.5",
    ),
    ({"step-cost": "Wait:1 us"}, "--step-cost=wait:1us"),
    *(({"hidden": form}, "--hidden=8,4,2") for form in ("8x4x2", "[8, 4, 2]", "(8,4,2,)", "8 4 2")),
    ({"collect": "Threads", "schedule": "Asynchronous"}, "--collect=threads --schedule=async"),
    ({"algorithm": "A3C"}, f"{ASYNCHRONOUS} --preset=default --agreement=hogwild"),
    ({"algorithm": "impala", "workers": "1"}, f"{ASYNCHRONOUS} --preset=default --algorithm=vtrace --workers=1"),
    ({"algorithm": "Ape-X", "replay": "prioritized"}, f"{ASYNCHRONOUS} --preset=apex-default --algorithm=dqn"),
    ({"Algorithm": "Q_Learning", "env": "randommdp-s4-a2"}, "--algorithm=q-learning --env=RandomMdp-S4-A2"),
]


@pytest.mark.parametrize(("typed", "plain"), FORMS)
def test_on_the_command_line_and_in_a_file(tmp_path, typed, plain):
    expected = record(tmp_path, *SHORT, *plain.split())["configuration"]
    words = [word for key, value in typed.items() for word in (f"--{key}", value)]
    assert record(tmp_path, *SHORT, *words)["configuration"] == expected
    (tmp_path / "a.toml").write_text('algorithm = "a2c"\nsteps = 160')
    (tmp_path / "b.toml").write_text("".join(f'{key} = "{value}"\n' for key, value in typed.items()))
    assert record(tmp_path, "--config=a.toml", "--config=b.toml")["configuration"] == expected


def test_in_a_study(tmp_path):
    (tmp_path / "study.toml").write_text(
        'study.rounds = 1e1\ntrain = { algorithm = "A3C", hidden = "8x8", final_episodes = 2 }\n'
        'space.lr = { kind = "Choice", values = [0.25] }'
    )
    assert run(["tune", "--study=study.toml", "--search=Grid", "--output=found"], tmp_path).status == 0
    trial = read_json(next(tmp_path.rglob("*.record.json")))
    settings = trial["configuration"]["hyperparameters"]
    assert (trial["counts"]["rounds"], settings["hidden"], settings["learning_rate"]) == (10, [8, 8], 0.25)


@pytest.mark.parametrize(
    ("words", "named"),
    [
        ("--steps 1.2345k", "1.2345k"),
        ("--steps 10.000", "10.000"),
        ("--steps 1e30", "--steps"),
        ("--lerning-rate 1", "--learning-rate?"),
        ("--env CartPol-v1", "CartPole-v1?"),
        ("--env FrozenLake-v1", "q-learning"),
        ("--algorithm a3c --schedule sync", "a2c"),
    ],
)
def test_what_cannot_be_meant_is_refused_briefly(tmp_path, words, named):
    outcome = run(["train", *words.split()], tmp_path)
    assert outcome.status == 2 and named in outcome.errors and len(outcome.errors) < 160


def test_the_command_lines_length_overrides_the_files(tmp_path):
    (tmp_path / "run.toml").write_text("rounds = 7")
    assert record(tmp_path, *SHORT, "--config=run.toml")["counts"]["rounds"] == 2


DEEP = ".".join(["a"] * 100_000)
FILES = {
    "key": f"{DEEP} = 1",
    "table": f"[{DEEP}]",
    "quoted": DEEP.replace("a", '"=,#"') + " = 1",
    "after a string": f'x = {{ y = """a\\"""b"""", {DEEP} = 1 }}',
    "arrays": "a = " + "[" * 100_000,
    "size": "#" * (2 << 20),
    "twice": "lr = 0.1\nlearning_rate = 0.2",
}


@pytest.mark.parametrize("name", FILES)
@pytest.mark.parametrize("command", ["train --config", "tune --output found --study"])
def test_files_beyond_the_limits_are_refused(tmp_path, command, name):
    (tmp_path / "deep.toml").write_text(FILES[name])
    outcome = run([*command.split(), "deep.toml"], tmp_path)
    assert outcome.status == 2 and "deep.toml" in outcome.errors and len(outcome.errors) < 300


def test_dots_in_comments_and_strings_are_no_nesting(tmp_path):
    (tmp_path / "run.toml").write_text(f"# it's {'.[' * 50}\nsave_policy = 'a{'.[' * 50}'")
    assert record(tmp_path, *SHORT, "--config=run.toml")["counts"]["rounds"] == 2


def test_no_option_value_crashes_the_parser(tmp_path):
    generator = random.Random(1)
    for _ in range(40):
        option = generator.choice(["--steps", "--hidden", "--step-cost", "--env", "--schedule", "--cost-rounds"])
        value = "".join(generator.choices("019ekx_.,:[( -é", k=generator.choice([1, 3, 6, 250, 50_000])))
        outcome = run(["train", f"{option}={value}", "--workers=0"], tmp_path)
        assert outcome.status == 2 and len(outcome.own_errors) == 1, (option, value)


def test_version_names_the_commit(tmp_path):
    assert record(tmp_path, *SHORT)["provenance"]["commit"] in run(["--version"], tmp_path).output


def test_a_reader_that_leaves_is_no_error_to_print():
    reading, writing = os.pipe()
    os.close(reading)
    with os.fdopen(writing) as pipe:
        assert subprocess.run([PRL, "list"], stdout=pipe, stderr=subprocess.PIPE).stderr == b""


def test_a_run_without_an_update_warns(tmp_path):
    words = ["--algorithm=dqn", "--env=CartPole-v1", "--rounds=1"]
    assert "--learning-starts" in record(tmp_path, *words)["warnings"][0]
    assert record(tmp_path, *words, "--learning-starts=0")["warnings"] == []
