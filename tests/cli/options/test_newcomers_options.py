"""What users of CleanRL and Stable-Baselines3 type first."""

from program import run

from prl.options import name_of
from prl.records import read_json


def test_workers_alone_are_threads_and_cleanrls_names_size_a_round(tmp_path):
    words = "train --rounds 1 --workers 2 --num-envs 4 --num_steps 64 --update-epochs 3 --record run.json"
    run(words.split(), tmp_path)
    configuration = read_json(tmp_path / "run.json")["configuration"]
    assert [configuration[key] for key in ("collect", "environments", "steps_per_round")] == ["threads", 4, 256]
    assert configuration["hyperparameters"]["epochs"] == 3
    assert name_of("--num-envs") == "--n-envs"
    shown = run(["train", "--help"], tmp_path).output
    assert "--learner-threads" in shown and f"[{configuration['preset']}]" in shown


def test_an_unknown_environment_is_offered_as_gymnasiums(tmp_path):
    assert "gym:LunarLander-v3" in run(["train", "--env", "LunarLander-v3"], tmp_path).errors
