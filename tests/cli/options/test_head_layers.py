"""The hidden layers of the heads, beside the options that are older than they are."""

import pytest
from program import PRL, expect_usage_error, read_json, run, small, train

import prl

HEADS = "--env CartPole-v1 --trunk shared --hidden 8,8 --policy-hidden 8 --rounds 1"
LAYERS = ("trunk", "hidden", "policy_hidden", "value_hidden")


@pytest.fixture(scope="module")
def checkpoint(tmp_path_factory):
    folder = tmp_path_factory.mktemp("heads")
    train(folder, HEADS, "--checkpoint saved")
    return folder / "saved"


@pytest.mark.parametrize("options", ["--recurrent lstm --trunk separate", "--trunk shared"])
def test_a_network_that_needs_a_common_layer_names_its_option(tmp_path, options):
    words = f"train --hidden none --policy-hidden 16 --value-hidden 16 {options}".split()
    expect_usage_error(run(words, tmp_path), "--hidden")


@pytest.mark.parametrize("use", ["--resume", "--learner-from"])
@pytest.mark.parametrize(
    ("other", "named"),
    [
        ("--policy-hidden none --value-hidden 8", "policy_hidden"),  # as many parameters
        ("--activation relu", "activation"),
        ("--policy-hidden 4", "policy_hidden"),
        ("--hidden 8", "hidden"),
    ],
)
def test_a_checkpoint_of_another_network_is_refused(tmp_path, checkpoint, use, other, named):
    words = ["train", *small([]), *HEADS.split(), *other.split(), use, str(checkpoint)]
    expect_usage_error(run(words, tmp_path), f" {named} ")


@pytest.mark.parametrize(("use", "file"), [("--learner-from", "saved"), ("--initial-policy", "policy")])
@pytest.mark.parametrize(("saved", "other"), [("true", "false"), ("false", "true")])
def test_advantages_are_not_taken_for_action_values(tmp_path, use, file, saved, other):
    options = "--algorithm dqn --rounds 1 --dueling"
    train(tmp_path, options, saved, "--checkpoint saved --save-policy policy")
    train(tmp_path, options, saved, use, file)
    words = [*options.split(), other, use, file]
    expect_usage_error(run(["train", *small(words), *words], tmp_path), "dueling")


@pytest.mark.parametrize(("name", "values"), [("value_hidden", '["4", "8"]'), ("dueling", "[true, false]")])
def test_a_population_cannot_differ_in_its_heads(tmp_path, name, values):
    study = '[study]\nrounds = 2\nfirst_rounds = 1\n[train]\nalgorithm = "dqn"\n'
    (tmp_path / "study.toml").write_text(f'{study}[space.{name}]\nkind = "choice"\nvalues = {values}')
    words = ["tune", "--study", "study.toml", "--search", "pbt", "--trials", "2", "--output", "found"]
    expect_usage_error(run(words, tmp_path), f"space.{name}")


@pytest.mark.parametrize("switch", ["--algorithm dqn --dueling", "--algorithm reinforce --env CartPole-v1 --baseline"])
@pytest.mark.parametrize("value", ["true", "false"])
def test_layers_are_named_in_a_warning_exactly_if_they_are_not_trained(tmp_path, switch, value):
    record = train(tmp_path, switch, value, "--trunk shared --value-hidden 4 --rounds 2 --save-policy policy")
    trained = prl.load_policy(tmp_path / "policy").tensors["value_head_hidden.0.bias"].any()
    assert trained == (value == "true")
    assert any("--value-hidden" in warning for warning in record["warnings"]) != trained


def test_a_trunk_without_effect_is_named_or_refused(tmp_path):
    record = train(tmp_path, "--algorithm dqn --dueling false --trunk separate --rounds 1")
    assert any("--trunk" in warning for warning in record["warnings"])
    expect_usage_error(run(["train", "--algorithm", "sac", "--trunk", "shared"], tmp_path), "--trunk")


@pytest.mark.parametrize(
    ("text", "net_arch", "layers"),
    [
        ("dict(pi=[16], vf=[32, 32])", {"pi": [16], "vf": [32, 32]}, ["separate", [], [16], [32, 32]]),
        ("[8, dict(pi=[4], vf=[6])]", [8, {"pi": [4], "vf": [6]}], ["shared", [8], [4], [6]]),
        ("[8, 5, {'vf': [6]}]", [8, 5, {"vf": [6]}], ["shared", [8, 5], [], [6]]),
        ('{"vf": (7,), "pi": [7]}', {"vf": (7,), "pi": [7]}, ["separate", [7], [], []]),
    ],
)
def test_net_arch_means_the_same_as_an_option_and_in_python(tmp_path, monkeypatch, text, net_arch, layers):
    monkeypatch.setenv("PRL_PROGRAM", str(PRL))
    words = ["train", "--policy=MlpPolicy", "--n_steps=64", "--rounds=1", "--record=r.json", "--net_arch", text]
    assert run(words, tmp_path).status == 0
    of_python = prl.train(policy="MlpPolicy", n_steps=64, rounds=1, policy_kwargs={"net_arch": net_arch})
    for record in (read_json(tmp_path / "r.json"), of_python):
        assert [record["configuration"]["hyperparameters"][name] for name in LAYERS] == layers


@pytest.mark.parametrize("text", ["dict(pi=[4], pi=[5])", "dict(actor=[4])", "dict(pi=[" + "4," * 9999 + "])"], ids=len)
def test_a_malformed_net_arch_is_refused_under_its_name(tmp_path, text):
    expect_usage_error(run(["train", "--net_arch", text], tmp_path), "--net-arch")
