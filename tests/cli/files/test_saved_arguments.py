"""A saved file supplies numbers and booleans, never text, and holds no secret, host name or absolute path."""

import socket

import pytest
from program import ROOT, read_json, run, train
from workloads import evaluated, training_words

from prl.redaction import digest, redacted

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)

ENV = f"--env py:{ROOT}/tests/support/saved_envs.py:Counted"
PRIVATE = (
    "token=hush-1",
    "db_password=20481024",
    'login={"user":"me","apiKey":"hush-2"}',
    "url=redis://me:hush/3@far.example:6379/0?access_token=hush-4",
    'flags=["--api-key","hush-5"]',
    f"server={socket.gethostname()}:80",
    f"maps=['{ROOT}/a.map']",
    "wandbKey=hush",
    "dbPw=hush",
    "hf_token_read=hush",
    "key1=hush",
    "pin_code=20481024",
    "endpoint=far.example",
    "anything=Zq7hush91x",
    "hook=https://localhost/services/hush?sig=hush",
)
HARMLESS = ("keyboard=qwertz", "max_tokens=7", "token_dim=1024", "use_auth=true", "key=2")


def given(*arguments):
    return " ".join(f"--env-arg {argument}" for argument in arguments)


def leaks_in(folder):
    texts = ["hush", "20481024", "far.example", str(ROOT), str(folder), f"={socket.gethostname()}:"]
    files = [path for path in folder.rglob("*") if path.is_file() and path.suffix != ".toml"]
    return [(path.name, text) for path in files for text in texts if text.encode() in path.read_bytes()]


def test_numbers_are_supplied_and_text_is_asked_for(tmp_path):
    numbers = given("length=7", "sizes=(1,-2.5e3,)", "flag=True")
    texts = ("log=notes.txt", "names=[1,'a']", "version=1.2.3")
    train(tmp_path, ENV, numbers, given(*texts), "--rounds 1 --checkpoint state --save-policy run.policy")
    (tmp_path / "notes.txt").write_text("mine")
    for command in ("evaluate run.policy", "train --resume state"):
        outcome = run(f"{command} {ENV} {given(texts[2])}".split(), tmp_path)
        assert outcome.status == 2 and texts[0] in outcome.errors and "names=" in outcome.errors
        assert "version=" not in outcome.errors and "sizes=" not in outcome.errors
    assert (tmp_path / "notes.txt").read_text() == "mine"
    assert evaluated(tmp_path, ENV, given(*texts), "--episodes 1") == [7]
    assert evaluated(tmp_path, ENV, given(*texts, "length=9"), "--episodes 1") == [9]
    assert evaluated(tmp_path, ENV.replace("Counted", "Logged"), "--episodes 1") == [4]
    record = train(tmp_path, ENV, given(*texts), "--rounds 2 --resume state")
    assert record["curve"][-1]["training_return"] == 7


def test_saved_files_hold_nothing_private_and_resuming_asks_for_it(tmp_path):
    files = f"--checkpoint {tmp_path}/state --save-policy run.policy --trace trace --tensorboard {tmp_path}/log"
    record = train(tmp_path, ENV, given(*PRIVATE, *HARMLESS), files, "--rounds 1")
    assert set(HARMLESS) < set(record["configuration"]["environment_arguments"]) and record["hosts"] == ["host0"]
    outcome = run(f"train --resume state {ENV}".split(), tmp_path)
    assert outcome.status == 2 and "db_password=<omitted>" in outcome.errors
    assert train(tmp_path, ENV, given(*PRIVATE, HARMLESS[0]), "--rounds 2 --resume state")["counts"]["rounds"] == 2
    assert evaluated(tmp_path, ENV, given(*PRIVATE, HARMLESS[0]), "--episodes 1") == [4]
    assert leaks_in(tmp_path) == []


def test_the_program_and_the_package_keep_the_same_arguments(tmp_path):
    plain = ("game=ALE/BreakoutNoFrameskip-v4", "map='8x8'", "file=../maps/easy.txt", f"sizes={'1,' * 20_000}")
    arguments = sorted((*PRIVATE, *HARMLESS, *plain, f"long={'a' * 40_000}"))
    outcome = run(f"profile {ENV} {given(*arguments)} --no-steps --record profile.json".split(), tmp_path)
    assert outcome.status == 0, outcome.errors
    saved = read_json(tmp_path / "profile.json")["configuration"]["environment_arguments"]
    assert set(saved) == set(redacted({"environment_arguments": arguments})["environment_arguments"])
    assert set(saved) & set(arguments) == {*HARMLESS, *plain}


@pytest.mark.parametrize("argument", ["data=/x/{}/train.csv", "data=s3://{}/train.csv", "dataset_key={}"])
def test_omitted_values_stay_distinct(tmp_path, argument):
    easy = given(argument.format("easy"), "token=old")
    hard = given(argument.format("hard"), "token=old")
    first = train(tmp_path, ENV, easy, "--rounds 1 --checkpoint state")
    assert run(f"train {ENV} {hard} --resume state".split(), tmp_path).status == 2
    moved = train(tmp_path, ENV, hard, "--rounds 2 --resume state --allow-changed-args true")
    assert moved["configuration"]["environment_arguments"] != first["configuration"]["environment_arguments"]
    assert train(tmp_path, ENV, easy.replace("old", "new"), "--rounds 2 --resume state")["counts"]["rounds"] == 2


def test_the_digest_of_a_pin_leaves_hundreds_of_guesses():
    assert sum(digest(str(pin)) == digest("4711") for pin in range(1000, 10_000)) > 500


@pytest.mark.parametrize("option", ["", "--no-steps"])
def test_a_profile_holds_no_private_argument(tmp_path, option):
    outcome = run(f"profile {ENV} {given(*PRIVATE, *HARMLESS)} {option}".split(), tmp_path)
    assert outcome.status == 0 and HARMLESS[0] in outcome.output
    assert [text for text in ("hush", "20481024", "far.example") if text in outcome.output] == []


def test_an_error_in_a_record_quotes_no_secret(tmp_path):
    (tmp_path / "fail").touch()
    assert run(training_words(ENV, given(*PRIVATE)), tmp_path).status == 1
    assert "refuses" in read_json(tmp_path / "record.json")["error"]
    assert leaks_in(tmp_path) == []


def test_a_study_holds_nothing_private_and_resumes(tmp_path):
    (tmp_path / "study.toml").write_text(f"""
        [study]
        rounds = 1
        [train]
        envs = 2
        steps_per_round = 32
        final_episodes = 1
        env_arg = {{ token = "hush-1", anything = "Zq7hush91x" }}
        [space.env]
        kind = "choice"
        values = ["{ENV.split()[1]}"]
    """)
    words = f"tune --study {tmp_path}/study.toml --search grid --output {tmp_path}/found".split()
    (tmp_path / "fail").touch()
    assert run(words, tmp_path).status == 1
    assert "refuses" in (tmp_path / "found/trials/0000-0.log").read_text() and leaks_in(tmp_path) == []
    (tmp_path / "fail").unlink()
    assert run([*words, "--resume"], tmp_path).status == 0
    assert read_json(tmp_path / "found/study.json")["best"]["objective"] == 4 and leaks_in(tmp_path) == []
