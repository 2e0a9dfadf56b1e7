"""No limit that the user has not declared decides a return."""

import pytest
from program import ROOT, read_json, run

pytestmark = pytest.mark.preloaded("gymnasium")

ENV = f"--env py:{ROOT}/tests/support/saved_envs.py:Counted"


def trained(folder, options):
    words = f"train {ENV} {options} --envs 1 --steps-per-round 64 --rounds 1 --final-episodes 1 --record record.json"
    outcome = run(words.split(), folder)
    assert outcome.status == 0, outcome.errors
    return read_json(folder / "record.json")


@pytest.mark.parametrize(("algorithm", "length"), [("q-learning", 25_000), ("ppo --hidden 2", 120_000)])
def test_a_long_episode_has_its_whole_return(tmp_path, algorithm, length):
    record = trained(tmp_path, f"--algorithm {algorithm} --env-arg length={length}")
    assert record["final_evaluation"]["returns"] == [length]


def test_an_endless_episode_has_a_return_only_with_a_declared_limit(tmp_path):
    record = trained(tmp_path, "--algorithm q-learning --env-arg length=0 --save-policy table")
    assert "final_evaluation" not in record and not record["interrupted"]
    words = f"evaluate table {ENV} --episodes 1 --record evaluation.json".split()
    outcome = run(words, tmp_path)
    assert outcome.status == 1 and outcome.output == ""
    assert run([*words, "--max-episode-steps", "30"], tmp_path).status == 0
    assert read_json(tmp_path / "evaluation.json")["returns"] == [30]
