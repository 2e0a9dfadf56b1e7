"""Images in the environment host, and Atari games against ale-py's own observations."""

import tempfile
from types import SimpleNamespace

import gymnasium
import numpy as np
import pytest
from gymnasium import spaces
from image_envs import Noise

from prl.env_host.atari import AtariBatch
from prl.env_host.errors import ContractError
from prl.env_host.images import image_in, stack_of
from prl.env_host.shared_batch import IDLE, LAST_STEP, RESET, STEP, TRUNCATED

gymnasium.register_envs(pytest.importorskip("ale_py"))


def image_of(environment):
    return image_in(environment.observation_space, stack_of(environment))


@pytest.mark.parametrize(
    ("shape", "axes"),
    [
        ((5, 7), (0, 1)),
        ((3, 5, 7), (0, 1, 2)),
        ((5, 7, 3), (2, 0, 1)),
        ((2, 5, 7, 3), (0, 3, 1, 2)),
        ((2, 3, 5, 7), (0, 1, 2, 3)),
    ],
)
def test_a_row_has_the_bytes_with_channels_first(shape, axes):
    environment = Noise(shape)
    image = image_of(environment)
    rows = np.zeros((2, image.floats), np.float32)
    value, _ = environment.reset(seed=1)
    image.writer(rows[1])(value)
    assert rows[1].tobytes() == value.transpose(axes).tobytes().ljust(4 * image.floats, b"\0")
    assert not rows[0].any()
    assert np.array_equal(image.view(rows)[1], value)


@pytest.mark.parametrize(
    "space", [spaces.Box(0, 255, (128,), np.uint8), spaces.Box(0, 2, (3, 3), np.uint8), spaces.Box(0, 255, (8, 8, 3))]
)
def test_vectors_boards_and_floats_are_no_images(space):
    assert image_of(SimpleNamespace(observation_space=space)) is None


def test_a_frame_stack_is_known():
    assert image_of(Noise((8, 8, 3))).stack == 1
    assert image_of(gymnasium.wrappers.FrameStackObservation(Noise((8, 8, 3)), 4)).stack == 4


def test_values_that_are_no_bytes_are_refused():
    image = image_of(Noise((2, 2)))
    write = image.writer(row := np.zeros(1, np.float32))
    write([[1, 2], [3, 255.0]])
    assert row.tobytes() == bytes([1, 2, 3, 255])
    for bad in (0.5, -1, 256, np.nan, None):
        with pytest.raises(ContractError):
            write(np.full((2, 2), bad))


class Games:
    """A batch, driven as prl drives it."""

    def __init__(self, name, count, **keywords):
        self.batch = AtariBatch(name, count, keywords)
        with tempfile.TemporaryFile() as memory:
            memory.truncate(count << 20)
            self.shared = self.batch.map(memory.fileno())
        self.pixels, self.final = map(
            self.batch.description.image.view, (self.shared.observations, self.shared.final_observations)
        )

    def run(self, commands, actions=0, seeds=0):
        np.asarray(self.shared.commands)[:], np.asarray(self.shared.seeds)[:] = commands, seeds
        self.shared.actions[:, 0] = actions
        self.batch.run(self.shared)


@pytest.mark.parametrize(
    ("name", "keywords", "end"),
    [("ALE/Asterix-v5", {}, 1), ("ALE/Pong-v5", {"max_num_frames_per_episode": 602, "grayscale": False}, 2)],
)
def test_frames_and_scores_are_those_of_ale_py_across_episode_ends(name, keywords, end):
    """The reference is a game by itself that resets in a step of its own, so its final frames are ordinary ones."""
    games = Games(name, 2, **keywords)
    games.run(RESET, seeds=[3, 5])
    own = gymnasium.make_vec(name, 1, reward_clipping=False, **keywords)
    frames, _ = own.reset(seed=5)
    rng, lengths, length, best = np.random.default_rng(0), [], 0, 0
    while len(lengths) < 2:
        assert np.array_equal(games.pixels[1], frames[0])
        actions = rng.integers(own.single_action_space.n, size=2)
        games.run(STEP, actions)
        frames, reward, terminated, truncated, _ = own.step(actions[1:])
        assert (games.shared.rewards[1], games.shared.ends[1]) == (reward[0], terminated[0] + 2 * truncated[0])
        length, best = length + 1, max(best, reward[0])
        if games.shared.ends[1]:
            assert games.shared.ends[1] == end
            assert np.array_equal(games.final[1], frames[0])
            frames, lengths, length = own.step(actions[1:])[0], [*lengths, length], 0
    assert lengths == [games.batch.description.time_limit] * 2 if end == TRUNCATED else best > 1


def test_an_idle_game_stays_as_it_is_and_its_seed_decides_all_that_follows():
    games = Games("ALE/Breakout-v5", 2)
    games.run([RESET, IDLE], seeds=7)
    assert games.pixels[0].any() and not games.pixels[1].any()
    seen = []
    for action in [1, 2, 3] * 10:
        games.run([STEP, IDLE], action)
        seen.append(games.pixels[0].copy())
    assert not games.pixels[1].any()
    games.run([IDLE, RESET], seeds=7)
    for action, frames in zip([1, 2, 3] * 10, seen, strict=True):
        games.run([IDLE, STEP], action)
        assert np.array_equal(games.pixels[1], frames)
    games.run([STEP, LAST_STEP])
    assert list(games.shared.ends) == [0, TRUNCATED]
    assert np.array_equal(games.final[1][:3], seen[-1][1:]) and not games.pixels[1][:3].any()
