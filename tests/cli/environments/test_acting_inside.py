"""A policy that runs inside the environments' interpreter learns what it learns with a request for each step."""

import pytest
from program import PRL, train

pytestmark = pytest.mark.skipif(not (PRL.parent / "lib/libprl_acting.so").exists(), reason="sanitizers leave it out")

# It notes whether the library is loaded, and may round as a library built with other flags could make it.
SOURCE = """
import ctypes, ctypes.util, pathlib, platform
import gymnasium

class Noting(gymnasium.Wrapper):
    def close(self):
        if "libprl_acting" in pathlib.Path("/proc/self/maps").read_text():
            pathlib.Path("loaded").touch()

def make(name, rounds_up=False):
    made = Noting(gymnasium.make(name))
    if rounds_up:
        upward = {"x86_64": 0x800, "aarch64": 0x400000}[platform.machine()]
        assert ctypes.CDLL(ctypes.util.find_library("m")).fesetround(upward) == 0
    return made
"""


@pytest.mark.parametrize(
    ("name", "options"),
    [
        ("Taxi-v4", "--recurrent lstm --max-episode-steps 7 --steps-per-round 512"),
        ("Pendulum-v1", "--sde true --normalise-observations true --env-arg rounds_up=true"),
        ("CartPole-v1", "--algorithm dqn --steps-per-round 64 --learning-starts 0"),
    ],
)
def test_it_is_bitwise_identical_and_falls_back_where_the_library_cannot_be_loaded(tmp_path, name, options):
    (tmp_path / "noting.py").write_text(SOURCE)
    words = f"--env py:noting.py:make --env-arg name={name} --rounds 3 --final-episodes 0 {options}"
    outside = train(tmp_path, words, environment={"PRL_ACTING_LIBRARY": str(tmp_path / "noting.py")})
    assert not (tmp_path / "loaded").exists()
    inside = train(tmp_path, words)
    assert (tmp_path / "loaded").exists()
    assert (inside["parameters_digest"], inside["counts"]) == (outside["parameters_digest"], outside["counts"])
