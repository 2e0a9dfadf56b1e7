"""What prl cannot take is refused or warned of, with a way on that works."""

import pytest
from program import ROOT, expect_usage_error, read_json, run, train

pytestmark = pytest.mark.preloaded("gymnasium")
ENV = f"--env py:{ROOT}/tests/support/brought_envs.py"
EXAMPLE = "examples/wrap_plain_class.py"


@pytest.mark.parametrize(
    ("options", "way_on"),
    [
        (f"--env py:{ROOT}/{EXAMPLE}:Walk", EXAMPLE),
        (f"{ENV}:Seeing --env-arg sees=sequence", "ObservationWrapper"),
        (f"--algorithm ippo {ENV}:Rivals --env-arg acts=two,wide", "wrap"),
        ("--algorithm ippo --env py:pettingzoo.classic.tictactoe_v3:env", "turn-based"),
        ("--algorithm ippo --env py:pettingzoo.classic.tictactoe_v3:parallel_env", "turn-based"),
        ("--algorithm TD3", "--algorithm sac"),
        ("--algorithm qr_dqn", "--algorithm dqn"),
        ("--algorithm dreamer", "ppo"),
        ("--algorithm sac --env CartPole-v1", "--algorithm ppo"),
        ("--activation elu", "--network"),
    ],
)
def test_a_refusal_names_a_way_on(tmp_path, options, way_on):
    outcome = run(["train", *options.split()], tmp_path)
    expect_usage_error(outcome, way_on)
    assert "prl reproduce --command" in outcome.errors


def test_the_wrapped_plain_class_is_learned(tmp_path):
    command = f"train --env py:{ROOT}/{EXAMPLE}:WalkEnv --preset cleanrl --steps 10k"
    run(f"{command} --final-episodes 2 --record r.json".split(), tmp_path)
    assert read_json(tmp_path / "r.json")["final_evaluation"]["mean"] == 1


def test_a_factory_gets_its_rank_and_keeps_its_defaults(tmp_path):
    expect_usage_error(run(f"train {ENV}:ranked".split(), tmp_path), "--env-arg title=")
    train(tmp_path, f"{ENV}:ranked --env-arg title=a --envs 4 --workers 2 --rounds 1 --replay-check false")
    assert sorted((tmp_path / "ranks").read_text().splitlines()) == [f"{rank} 77" for rank in range(5)]


@pytest.mark.parametrize(
    ("options", "word", "silencer"),
    [
        ("Seeing --env-arg sees=floats", "uint8", "--images none"),
        ("Seeing --env-arg sees=nested", "255", "--images none"),
        ("Rivals --algorithm ippo --env-arg sees=pixels,pixels --env-arg acts=two,two", "flattened", "--images none"),
        ("Rivals --algorithm mappo --env-arg sees=pixels,pixels", "flattened", "--images none"),
        ("Seeing --algorithm maskable-ppo", "action_masks()", "--action-masks false"),
    ],
)
def test_an_unused_image_or_a_missing_mask_gets_a_warning(tmp_path, options, word, silencer):
    options = f"{ENV}:{options} --rounds 1 --hidden 4"
    assert word in str(train(tmp_path, options)["warnings"])
    assert word not in str(train(tmp_path, options, silencer)["warnings"])


@pytest.mark.parametrize("name", ["my.onnx", "my.PT", "my.npz"])
def test_an_export_never_bears_the_name_of_another_format(tmp_path, name):
    train(tmp_path, "--rounds 1 --save-policy p")
    expect_usage_error(run(["export", "p", "--output", name], tmp_path), "to_torch()")
    assert not (tmp_path / name).exists()


def test_an_old_atari_name_is_told_todays(tmp_path):
    expect_usage_error(run(["train", "--env", "PongNoFrameskip-v4"], tmp_path), "ALE/Pong-v5")
