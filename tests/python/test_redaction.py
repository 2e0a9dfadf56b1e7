"""What leaves a shared result, and what must stay in it."""

import socket
import tomllib

import pytest

from prl.redaction import Redaction, digest, redacted, redacted_message, rewritten_study, secrets_in
from prl.study.planning.omitted_values import check_complete, restored, tagging

PRIVATE = [
    {"command": "ANY_NAME=hunter2 python a.py"},
    {"command": ["env", "A=1", "B=hunter2", "python"]},
    {"command": "python a.py --wandb-key 'a hunter2' --api_token=hunter2 +logger.password=hunter2"},
    {"command": "sh -c 'HF_TOKEN=hunter2 python a.py --token hunter2'"},
    {"command": "python a.py redis://me:hunter2@db/0 'http://db/?a=1&api_key=hunter2'"},
    {"command": "'/home/my hunter2/bin/python' --data=/mnt/hunter2 --record ../../hunter2/a.json"},
    {"command": "python a.py --db-host hunter2 tcp://hunter2.example:80"},
    {"command": "python a.py --header 'Authorization: Bearer hunter2' -o/home/hunter2/y --master_addr hunter2"},
    {"command": "python a.py --db sqlite:////home/hunter2/a.db --to me@hunter2.example:/x"},
    {"env-arg": 'flags=["--api-key", "hunter2"]'},
    {"env-arg": "a=1\ntoken=a hunter2"},
    {"environment_arguments": ['login={"password": "hunter2"}', "files=['/a/hunter2', '/b/hunter2']"]},
    {"environment": "py:/home/hunter2/env.py:Env", "options": {"api-key": "hunter2"}},
    {"context": {"host_name": "hunter2", "executable": "/home/hunter2/build/step", "flags": "-I/home/hunter2/x"}},
    {"machine": {"kernel": "Linux 6.1.0-hunter2"}, "hosts": ["hunter2"], "warnings": ["hunter2 is slow"]},
    {"command": "python a.py --anything x7hunter2x9 pw=hunter2 --dbPass hunter2 'a hunter2'"},
    {"command": "prl train --env-arg a=x7hunter2x9 --network-arg=b=https://localhost/hunter2"},
    {"network_arguments": ["a=x7hunter2x9"], "advised": {"code": "make(a='x7hunter2x9')"}},
    {"source": "[options.env-arg]\na = 'x7hunter2x9'\nb = [['a hunter2']]\n"},
    {"script": ["train.py", "--anything", "x7hunter2x9"]},
    {"command": "KEPT=hunter2 a", "failures": {"a.json": "ValueError: hunter2 was refused"}},
]
STUDY = """# --token hunter2
directory = '/home/hunter2/work'
options = { env-arg = { password = 123456, size = 3 } }
[groups.a.cells]
one = { command = "MODE=hunter2 python a.py --key \\"it's hunter2\\"" }
two.command = [
  "MODE=hunter3", # the other one
  "python", "--token", "hunter2",
]
"""


@pytest.mark.parametrize("document", PRIVATE)
def test_private_values_are_omitted(document):
    shared = redacted(document)
    assert "hunter2" not in str(shared)
    assert redacted(shared) == shared


def test_settings_stay():
    command = "OMP_NUM_THREADS={4*workers} CUDA_VISIBLE_DEVICES=0,1 /usr/bin/python a.py lr=0.1 --log {output}/a/b"
    tags = ["Reward / Total reward (mean)", "steps/s", "1/4", "http://localhost/a/b", "obs_key=pixels"]
    document = {"command": f"{command} --use-token --max-tokens 9", "tags": tags}
    assert redacted(document) == document


def test_a_path_below_the_working_folder_becomes_relative(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert redacted({"env": f"py:{tmp_path}/envs/a.py:Env"}) == {"env": "py:./envs/a.py:Env"}


def test_printed_secrets_are_omitted(monkeypatch):
    monkeypatch.setenv("SERVICE_TOKEN", "inherited")
    secrets = secrets_in({"command": ["env", "N=4", "A=hunter2", "a"]})
    printed = f"4 \x1b[1mhunter2 inherited {socket.gethostname()}"
    assert redacted_message(printed, secrets) == "4 \x1b[1m<omitted> <omitted> <omitted>"


def test_a_study_stays_toml_and_gets_each_value_back():
    shared = rewritten_study(STUDY, Redaction())
    assert "hunter" not in shared and "123456" not in shared
    assert tomllib.loads(shared)["options"]["env-arg"]["size"] == 3

    given = tomllib.loads(STUDY.replace("123456", '"123456"'))
    tagged = rewritten_study(STUDY, tagging(given))
    with pytest.raises(ValueError, match="omit"):
        check_complete(restored(tagged))
    back = tomllib.loads(restored(tagged, given))
    assert back["directory"] == given["directory"] and back["options"] == given["options"]
    assert back["groups"]["a"]["cells"]["two"] == given["groups"]["a"]["cells"]["two"]
    assert back["groups"]["a"]["cells"]["one"]["command"].endswith("""--key 'it'"'"'s hunter2'""")


def test_a_digest_tells_values_apart_and_confirms_no_guess():
    easy, hard = (redacted({"command": f"a --data /x/{name}/train.csv"}) for name in ("easy", "hard"))
    assert easy != hard
    assert sum(digest(f"{pin:06}") == digest("123456") for pin in range(10**6)) > 100


def test_values_with_one_digest_are_each_restored():
    first = "a 0"
    second = next(text for number in range(1, 10**6) if digest(text := f"a {number}") == digest(first))
    study = f'env-arg = ["x={first}", "y={second}"]'
    given = tomllib.loads(study)
    assert restored(rewritten_study(study, tagging(given)), given) == study


def test_only_a_variable_that_is_meant_for_it_fills_in_a_value(monkeypatch):
    study = f'env-arg = "token={digest("hunter2")}"'
    monkeypatch.setenv("UNRELATED", "hunter2")
    assert restored(study) == study
    monkeypatch.setenv("PRL_VALUE_1", "hunter2")
    assert restored(study) == 'env-arg = "token=hunter2"'


def test_the_sentences_of_a_study_keep_their_links():
    sentence = "See https://example.org/abs/1?key=value and /api/v1."
    lines = ["title = '{0}'", "question = '{0}'", "page.findings = ['{0}']", "groups.a.title = '{0}'"]
    lines.append("table = [{{ rows = [{{ paper = '{0}' }}] }}]")
    plan = {"studies": {"a": {"title": sentence, "source": "\n".join(lines).format(sentence)}}}
    assert redacted(plan) == plan
