"""A run of whole episodes says so if it takes far fewer steps than --steps asks for."""

import pytest
from program import read_json, run


@pytest.mark.parametrize(
    ("options", "says_so"),
    [
        ("--env CartPole-v1 --steps 4000", True),
        ("--env CartPole-v1 --rounds 4", False),
        ("--env CartPole-v1 --steps 4000 --stop-after 1", False),
        ("--env Pendulum-v1 --steps 4000", False),
    ],
)
def test_the_summary_names_the_steps_that_were_taken(tmp_path, options, says_so):
    outcome = run(f"train --algorithm reinforce --episodes 2 --envs 2 {options} --record r.json".split(), tmp_path)
    taken = read_json(tmp_path / "r.json")["counts"]["environment_steps"]
    assert outcome.status == 0
    assert any(f" {taken} " in line and "--rounds" in line for line in outcome.output.splitlines()) == says_so
