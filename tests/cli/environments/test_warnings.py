"""What keeps an environment from being learned is said once, with the remedy, and is in the record."""

import pytest
from program import ROOT, read_json, run
from workloads import FREE, MPI, PROCESSES, odd_env, training_words

pytestmark = pytest.mark.preloaded("gymnasium")

# The environment, the remedy that is named, and options with which the warning goes away.
CASES = {
    "overflow": (odd_env("Sum", pay=1e18), "float32", None),
    "lost precision": (odd_env("Sum", offset=1.7e9) + " --normalise-observations true", "offset", None),
    "endless": (odd_env("Sum", length=0) + " --envs 1 --rounds 5", "--max-episode-steps", "--max-episode-steps 50"),
    "dead agent stays": (odd_env("Herd", stays=True) + " --algorithm mappo", "env.agents", None),
    "missing info": (odd_env("Sum") + " --log-info nothing --final-episodes 1", "nothing", None),
    "no zoo entry": (odd_env("Sum", actions="plain") + " --algorithm sac --preset zoo", "defaults", "--preset fast"),
}


def warnings_of(folder, *options):
    outcome = run(training_words("--rounds 2", *options), folder)
    assert outcome.status == 0, outcome.errors
    told = [line.removeprefix("prl: warning: ") for line in outcome.own_errors]
    recorded = [text for text in read_json(folder / "record.json")["warnings"] if "usable cores" not in text]
    assert sorted(text.replace(f"{ROOT}/tests/support", "<omitted>") for text in told) == sorted(recorded)
    return told


@pytest.mark.parametrize("case", CASES)
def test_each_is_told_once_and_its_remedy_ends_it(tmp_path, case):
    options, named, remedy = CASES[case]
    (warning,) = warnings_of(tmp_path, options)
    assert named in warning
    assert remedy is None or warnings_of(tmp_path, options, remedy) == []


@pytest.mark.parametrize("mode", [f"{PROCESSES} --inference learner", MPI, f"{MPI} {FREE} --algorithm a2c"])
def test_many_workers_tell_it_once(tmp_path, mode):
    assert len(warnings_of(tmp_path, CASES["overflow"][0], mode)) == 1


@pytest.mark.parametrize(
    "name",
    [
        *("CartPole-v1", "Pendulum-v1", "MountainCarContinuous-v0", "simple_spread_v4 --algorithm mappo"),
        *("HalfCheetah-v5", "Hopper-v5", "Walker2d-v5", "Ant-v5", "InvertedPendulum-v5"),
        *("gym:Humanoid-v5", "gym:Acrobot-v1"),
    ],
)
def test_a_healthy_task_gets_none(tmp_path, name):
    assert warnings_of(tmp_path, f"--env {name} --envs 1 --rounds 5") == []
