"""The watch over the generators of spaces that all instances of an environment share."""

import pytest
from gymnasium import spaces

from prl.env_host import generator_watch, unseeded_generators


@pytest.mark.parametrize("sampled", [False, True])
def test_seeding_a_shared_space_with_parts_is_no_draw_but_sampling_it_is(monkeypatch, sampled):
    class Environment:
        observation_space = spaces.Dict(arm=spaces.Tuple([spaces.Discrete(3), spaces.Box(0, 1)]))

    warnings = []
    monkeypatch.setattr(generator_watch, "warn", lambda kind, text: warnings.append(text))
    monkeypatch.setattr(unseeded_generators, "places", {})
    monkeypatch.setattr(unseeded_generators, "places_of_spaces", {})
    watch = generator_watch.GeneratorWatch([Environment()])
    Environment.observation_space.seed(1)
    if sampled:
        Environment.observation_space.sample()
    watch.look()
    assert any("Environment.observation_space" in text for text in warnings) == sampled
