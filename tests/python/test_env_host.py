"""The environment host's conversions, against Gymnasium's own `flatten` and `contains`."""

import itertools
import random
from decimal import Decimal

import gymnasium
import numpy as np
import pytest
from gymnasium import spaces
from hosted import Drawing, play

from prl.env_host.actions import head_of, reader_of
from prl.env_host.batch import Batch
from prl.env_host.errors import ContractError
from prl.env_host.global_random import seeded_reset
from prl.env_host.infos import number_of
from prl.env_host.loading import Factory, find_callable, parse_value
from prl.env_host.members import member
from prl.env_host.observations import flat_size, writer_of
from prl.env_host.setting import Setting
from prl.env_host.shared_batch import LAST_STEP, RESET, STEP
from prl.env_host.warn import Kind

LEAVES = [
    spaces.Box(-0.1, 0.3, (2, 3), np.float64),
    spaces.Box(0.1, np.inf, ()),
    spaces.Box(-0.1, 0.1, (1,), np.float16),
    spaces.Box(1, 255, (2, 1, 2), np.uint8),
    spaces.Discrete(4),
    spaces.Discrete(3, start=-5, dtype=np.int8),
    spaces.MultiDiscrete([[2, 100], [100, 1]], np.int8, start=[[1, -3], [0, 7]]),
    spaces.MultiBinary((2, 2)),
]
NESTED = [
    spaces.Text(5),
    spaces.OneOf([spaces.Discrete(2), spaces.Box(0, 1, (3,))]),
    spaces.Dict([("z", spaces.Tuple(LEAVES)), ("a", spaces.Dict(b=spaces.Text(2)))]),
]


@pytest.mark.parametrize("space", LEAVES + NESTED, ids=lambda space: type(space).__name__)
def test_observations_are_flattened_as_gymnasium_does(space):
    row = np.full(flat_size(space), np.nan, np.float32)
    write = writer_of(space, row)
    space.seed(1)
    for _ in range(20):
        write(value := space.sample())
        assert np.array_equal(row, spaces.flatten(space, value).astype(np.float32))


@pytest.mark.parametrize(
    ("space", "value"),
    [
        *((LEAVES[0], value) for value in (np.zeros((3, 2)), np.zeros(3), 0.0, None, "text", [[1], [1, 2]])),
        *((spaces.Discrete(4), value) for value in (-1, 4, 1.5, np.nan, None)),
        *((spaces.MultiDiscrete([2, 2]), value) for value in ([2, 0], [0], [0, np.nan])),
        (spaces.Dict(a=spaces.Discrete(2)), {"b": 0}),
        (spaces.Tuple([spaces.Discrete(2)] * 2), (0,)),
    ],
)
def test_an_observation_that_does_not_fit_is_refused(space, value):
    with pytest.raises(ContractError):
        writer_of(space, np.zeros(flat_size(space), np.float32))(value)


@pytest.mark.parametrize("space", LEAVES, ids=lambda space: type(space).__name__)
def test_actions_are_new_members_of_their_space(space):
    kind, sizes = head_of(space)
    generator = np.random.default_rng(1)
    rows = (
        generator.normal(0, 300, (50, sizes[0])) if kind == "box" else generator.integers(sizes, size=(50, len(sizes)))
    )
    rows = rows.astype(np.float32)
    actions = reader_of([space] * 50)(rows)
    for action in actions:
        assert action in space and type(action) is type(space.sample()) and action.dtype == space.dtype
        assert not np.shares_memory(action, rows)
    assert len({action.tobytes() for action in actions}) > 1


def test_values_are_literals_or_text_and_never_code():
    values = {"1e-3": 0.001, "true": True, "None": None, "'8'": "8", "8x8": "8x8", "007": "007", "exit(1)": "exit(1)"}
    assert {text: parse_value(text) for text in values} == values


def test_a_file_imports_its_neighbours_and_may_be_named_like_a_loaded_module(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path / "unused")  # restores the path afterwards
    package = tmp_path / "own_package"
    package.mkdir()
    (package / "__init__.py").write_text("SIZE = 3")
    (package / "env.py").write_text("from . import SIZE\nmake = lambda: SIZE")
    (tmp_path / "json.py").write_text("import json, own_package\nmake = lambda: json.dumps(own_package.SIZE)")
    assert find_callable(f"{tmp_path}/json.py:make")() == "3"
    assert find_callable(f"{package}/env.py:make")() == 3


@pytest.mark.parametrize("module", [random, np.random], ids=["random", "numpy"])
def test_neighbours_do_not_share_a_global_generator(module):
    class Global:
        def reset(self, seed):
            module.seed(seed)

        def step(self, action):
            return module.random()

    module.seed(1)
    alone = [module.random() for _ in range(3)]
    first, second = (seeded_reset(Global(), seed)[1] for seed in (1, 2))
    assert [(first.step(0), second.step(0))[0] for _ in range(3)] == alone
    ordinary = gymnasium.make("CartPole-v1")
    assert seeded_reset(ordinary, 1)[1] is ordinary


def test_a_shorter_limit_inside_the_environment_is_named(warned):
    def limited(inner, imposed):
        return Batch([gymnasium.wrappers.TimeLimit(Drawing(), inner)], Setting(time_limit=imposed))

    play(limited(7, 0))
    play(limited(50, 100))  # it terminates first
    play(limited(7, 7), [STEP, LAST_STEP, *[STEP] * 6, LAST_STEP])
    assert not warned()
    play(limited(7, 100), [STEP, LAST_STEP, *[STEP] * 7])
    assert " 7 " in warned()[Kind.SHORTER_LIMIT]


class Truncating(Drawing):
    """Truncates its episodes at each of these lengths in turn."""

    def __init__(self, *lengths):
        super().__init__()
        self.lengths = itertools.cycle(lengths)

    def reset(self, **keywords):
        self.length = next(self.lengths)
        return super().reset(**keywords)

    def step(self, action):
        return *super().step(action)[:3], self.steps == self.length, {}


@pytest.mark.parametrize(
    ("lengths", "commands", "is_limit"),
    [
        ([7], [STEP] * 200, True),
        ([7, 7, 7, 7, 2], [STEP] * 200, True),
        ([3, 7, 5], [STEP] * 200, False),
        ([99, *[3] * 50], [STEP] * 200, False),  # the first episode lasts longer, and terminates
        ([3], [STEP, STEP, STEP, RESET] * 20, False),  # an evaluation
    ],
)
def test_a_counted_limit_is_told_from_truncation_on_an_event(lengths, commands, is_limit, warned):
    play(Batch([Truncating(*lengths)], Setting(time_limit=100)), commands)
    assert (Kind.SHORTER_LIMIT in warned()) == is_limit


def test_an_info_may_hold_any_librarys_number(warned):
    torch = pytest.importorskip("torch")
    tensors = [torch.tensor(True), torch.ones(1, 1, requires_grad=True), torch.ones((), dtype=torch.bfloat16)]
    for value in (*tensors, True, np.bool_(True), np.ones(1), [1], Decimal(1)):
        assert number_of({"key": value}, "key") == 1
    assert number_of(member({"key": torch.tensor([3, 4])}, 1), "key") == 4
    assert not warned()
    for value in (torch.ones(2), np.ones(0), "1", np.array("1"), None, 1j, [1, 1], {}):
        assert np.isnan(number_of({"key": value}, "key"))


def test_a_pettingzoo_environment_is_asked_for_its_agents():
    class Anonymous(pytest.importorskip("pettingzoo").ParallelEnv):
        pass

    with pytest.raises(ContractError, match="without possible_agents"):
        Factory("gym:CartPole-v1", []).single(Anonymous())
