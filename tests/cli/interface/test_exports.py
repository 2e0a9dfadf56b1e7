"""The code that prl export prints takes prl's own actions, in plain PyTorch."""

import inspect
import json
import pickle
import re

import entry_envs
import entry_networks
import numpy as np
import pytest
from gymnasium import spaces
from program import ROOT, run

import prl
from prl import export
from prl.env_host.network.spaces import observation_space_of
from prl.policy_file import read_policy

pytestmark = [pytest.mark.preloaded("torch", shared=True), pytest.mark.usefixtures("one_torch_thread")]

NETWORKS = f"py:{ROOT}/tests/support/entry_networks.py"
NORMALISED = "--normalise-observations true"
RESCALED = "--rescale-actions true"
CLIPPED = "--rescale-actions false"
PPO = "--epochs 1 --minibatch 32"
REPLAY = "--learning-starts 60 --batch 8"
RELEASED = [path for path in sorted(ROOT.glob("tests/stored/*/*.policy")) if "network" not in read_policy(path)[0]]


@pytest.fixture
def exported(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def notes(policy="p.policy"):
        assert export.main([str(policy), "--output", "it's.safetensors"]) == 0
        return capsys.readouterr().out.partition("\n")[2]

    return notes


def follow(notes, make_module=None):
    """A function from an observation and its mask to the action, within one episode."""
    names = {"make_module": make_module}
    exec(notes, names)
    memory = {}

    def act(observation, mask):
        known = {"observation": observation, "mask": mask, "memory": memory}
        return names["act"](*(known[name] for name in inspect.signature(names["act"]).parameters))

    return act


def evaluated_steps(folder, sees, does, options):
    """Trains, and returns the observations and actions of prl's final evaluation."""
    words = f"""train --env py:{ROOT}/tests/support/entry_envs.py:Entries --env-arg sees={sees} --env-arg does={does}
        --env-arg log=steps --envs 2 --steps-per-round 32 --rounds 2 --evaluate-every 0 --final-episodes 1
        --evaluation-action mean --save-policy p.policy {options}"""
    outcome = run(words.split(), folder)
    assert outcome.status == 0, outcome.errors
    return pickle.loads((folder / "steps").read_bytes())


def check_actions(act, steps, space):
    assert len({repr(action) for _, action in steps}) > 1
    for observation, expected in steps:
        action = act(observation, observation.get("action_mask") if isinstance(observation, dict) else None)
        assert action in space
        assert spaces.flatten(space, action) == pytest.approx(spaces.flatten(space, expected), rel=1e-4, abs=1e-5)


@pytest.mark.parametrize(
    ("sees", "does", "options"),
    [
        ("level", "valves", f"{PPO} {NORMALISED} {RESCALED} --sde true"),
        ("choices", "narrow", f"{PPO} {CLIPPED} --recurrent lstm --policy-hidden 4 --activation relu"),
        ("choices", "nested", PPO),
        ("geared", "several", f"{PPO} {NORMALISED}"),
        ("camera", "narrow", f"{PPO} {CLIPPED}"),
        ("filmed", "one", f"{PPO} {NORMALISED}"),
        ("mixed", "one", f"--algorithm dqn {REPLAY} --dueling true"),
        ("choices", "amounts", f"--algorithm sac {REPLAY} {RESCALED}"),
        ("codes", "valves", f"--algorithm sac {REPLAY} --sde true"),
    ],
)
def test_prls_own_layers(tmp_path, exported, sees, does, options):
    steps = evaluated_steps(tmp_path, sees, does, f"--hidden 8 {options}")
    check_actions(follow(exported()), steps, entry_envs.ACTIONS[does])


@pytest.mark.parametrize(
    ("sees", "does", "options", "keywords"),
    [
        ("counted", "valves", f"{PPO} {NORMALISED} {RESCALED}", {}),
        ("filmed", "one", f"{PPO} {NORMALISED}", {}),
        ("camera", "nested", f"{PPO} --preset stable", {"outputs": 7}),
        ("geared", "one", f"--algorithm dqn {REPLAY} {NORMALISED}", {"action_values": True}),
    ],
)
def test_a_module(tmp_path, exported, sees, does, options, keywords):
    arguments = " ".join(f"--network-arg {key}={value}" for key, value in keywords.items())
    steps = evaluated_steps(tmp_path, sees, does, f"--network {NETWORKS}:Waves {arguments} {options}")
    space = entry_envs.ACTIONS[does]
    check_actions(follow(exported(), lambda: entry_networks.Waves(None, space, **keywords)), steps, space)
    policy = prl.load_policy("p.policy", network=entry_networks.Waves, network_args=keywords)
    check_actions(policy.predict, steps, space)


def test_a_compiled_module_loads_into_the_plain_class_too(tmp_path, exported, monkeypatch):
    monkeypatch.setenv("TORCHINDUCTOR_CACHE_DIR", str(tmp_path))
    steps = evaluated_steps(tmp_path, "codes", "narrow", f"--network {NETWORKS}:compiled {PPO} {CLIPPED}")
    space = entry_envs.ACTIONS["narrow"]
    check_actions(follow(exported(), lambda: entry_networks.Waves(None, space)), steps, space)


@pytest.mark.parametrize(("name", "differs"), [("Moody", True), ("Waves", False)])
def test_the_notes_say_whether_eval_changes_the_outputs(tmp_path, exported, name, differs):
    evaluated_steps(tmp_path, "codes", "one", f"--network {NETWORKS}:{name} {PPO}")
    assert ("eval()" in exported()) == differs


def test_a_file_that_draws_numbers_when_it_is_imported(tmp_path, exported):
    source = inspect.getsource(entry_networks).replace("+ self.phases", "+ self.phases + SHIFT")
    source += "SHIFT = torch.randn(8)\n"
    (tmp_path / "drawing.py").write_text(source)
    steps = evaluated_steps(tmp_path, "codes", "narrow", f"--network py:drawing.py:Waves {PPO} {CLIPPED}")
    source += "import entry_envs\nmake_module = lambda: Waves(None, entry_envs.ACTIONS['narrow'])"
    notes = re.sub("# Import.*", lambda _: source, exported())
    check_actions(follow(notes), steps, entry_envs.ACTIONS["narrow"])


def test_a_mask_that_allows_nothing_allows_everything(tmp_path, exported):
    steps = evaluated_steps(tmp_path, "mixed", "one", f"--hidden 8 {PPO} {NORMALISED}")
    act = follow(exported())
    nothing = np.zeros_like(steps[0][0]["action_mask"])
    assert [act(seen, nothing) for seen, _ in steps] == [act(seen, 1 - nothing) for seen, _ in steps]


@pytest.mark.parametrize("mask", [[0, 0, 0, 1, 1], [0, 1, 0, 0, 0], [0, 0, 0, 0, 0]])
def test_python_takes_prls_actions_where_a_mask_allows_nothing(tmp_path, mask):
    import torch

    steps = evaluated_steps(tmp_path, "geared", "several", f"--hidden 8 {PPO} {NORMALISED}")
    policy = prl.load_policy(tmp_path / "p.policy")
    module = policy.to_torch()
    is_free = [not any(mask[:2]), not any(mask[2:])]
    for seen, unmasked in steps:
        action = module([torch.tensor(x) for x in policy.inputs(seen)], torch.tensor(mask)).numpy()
        assert np.array_equal(action[0, is_free], unmasked[0, is_free])
        assert np.all((action > entry_envs.ACTIONS["several"].start) | is_free)
        if any(mask):
            assert np.array_equal(policy.predict(seen, mask), action)


def test_a_named_network_is_checked(tmp_path):
    evaluated_steps(tmp_path, "codes", "one", f"--network {NETWORKS}:Waves {PPO}")
    (tmp_path / "edited.py").write_text(inspect.getsource(entry_networks).replace(".sin()", ".cos()"))
    for source, differs in ((NETWORKS, False), ("py:edited.py", True)):
        outcome = run(["export", "p.policy", "--network", f"{source}:Waves"], tmp_path)
        assert outcome.status == 0 and ("warning" in outcome.errors) == differs


@pytest.mark.parametrize("path", RELEASED, ids=lambda path: f"{path.parent.name} {path.stem}")
def test_released_policies(exported, path):
    policy = prl.load_policy(path)
    act = follow(exported(path))
    # Early files do not describe the bounds of their entries.
    parts = [{"low": 0, "high": 9, "dtype": "float32"} | part for part in policy.header.get("observation_parts", ())]
    space = observation_space_of(policy.header | {"observation_parts": parts})
    if "table_states" in policy.header and not parts:  # a table on a built-in task
        space = spaces.Discrete(policy.header["table_states"])
    space.seed(1)
    takes_mask = policy.header.get("masked") or policy.header.get("agents")
    mask = np.arange(policy.header["head_size"]) > 0 if takes_mask else None
    for observation in (space.sample() for _ in range(8)):
        assert act(observation, mask) == pytest.approx(policy.predict(observation, mask), abs=1e-5)


def test_a_key_stays_text_in_the_notes(tmp_path, exported):
    line, _, content = next(path for path in RELEASED if path.stem == "ppo").read_bytes().partition(b"\n")
    header = json.loads(line)
    size = header["observation_size"]
    key = 'the driver\'s "speed"\nin m\\s'
    header["observation_parts"] = [{"path": [key], "kind": "other", "size": size}]
    (tmp_path / "p.policy").write_bytes(json.dumps(header).encode() + b"\n" + content)
    expected = prl.load_policy("p.policy").predict(np.ones(size))
    assert follow(exported())({key: np.ones(size)}, None) == pytest.approx(expected, abs=1e-5)
