"""Warns of a time limit inside the environment that is shorter than --max-episode-steps.

Environments also truncate on events, such as leaving an area. A limit shows in a TimeLimit wrapper, or in many
truncations at one length that no episode exceeds.
"""

from __future__ import annotations

from typing import Any

from prl.env_host.attributes import own_attribute
from prl.env_host.warn import Kind, layers_of, warn

# One length counts as a limit if it has this many truncations, and this share of all truncations.
_FEWEST_TRUNCATIONS = 8
_LEAST_SHARE = 0.75


class InnerLimitWatch:
    def __init__(self, environment: Any, imposed_limit: int) -> None:
        self._imposed_limit = imposed_limit
        self._of_wrappers = [own_attribute(layer, "_max_episode_steps") for layer in layers_of(environment)[:-1]]
        self._longest = 0
        self._truncations = 0
        self._truncations_at_longest = 0

    def after_episode(self, length: int, truncated: bool, seeded: bool) -> None:
        """Notes an episode. `truncated` means by the environment itself, and `seeded` that it began with a seed."""
        if length > self._longest:
            self._longest = length
            self._truncations_at_longest = 0
        if not truncated or length >= self._imposed_limit:
            return
        # Evaluations seed every episode, and their greedy policy may meet an event at the same step each time.
        if not seeded:
            self._truncations += 1
            if length == self._longest:
                self._truncations_at_longest += 1
        is_usual = self._truncations_at_longest >= max(_FEWEST_TRUNCATIONS, _LEAST_SHARE * self._truncations)
        if length == self._longest and (is_usual or length in self._of_wrappers):
            warn(
                Kind.SHORTER_LIMIT,
                f"the environment itself truncates episodes after {length} steps, and --max-episode-steps "
                f"{self._imposed_limit} can only shorten episodes: for longer ones, raise the limit where it is made",
            )
