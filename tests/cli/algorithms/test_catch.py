"""Each algorithm learns Catch from pixels. The optimum is 1, and a paddle that does not look gets -0.6."""

import pytest
from program import ROOT, read_json, run

pytestmark = pytest.mark.preloaded("gymnasium", shared=True)


# The steps were chosen by trial. With half as many, PPO and DQN miss the optimum in some seeds.
@pytest.mark.parametrize(
    "options",
    [
        "--algorithm ppo --steps-per-round 256 --minibatch 64 --steps 16384",
        "--algorithm a2c --steps 20000",
        "--algorithm vtrace --steps-per-round 80 --steps 50000 --env-arg channels_last=true",
        "--algorithm dqn --learning-starts 200 --epsilon-steps 1000 --target-interval 25 --steps 8000",
    ],
    ids=lambda options: options.split()[1],
)
def test_the_optimum_is_reached(tmp_path, options):
    words = (
        f"train --env py:{ROOT}/examples/catch.py:Catch --preset atari {options} --final-episodes 50 --record r.json"
    )
    outcome = run(words.split(), tmp_path)
    assert outcome.status == 0, outcome.errors
    assert read_json(tmp_path / "r.json")["final_evaluation"]["mean"] == 1
