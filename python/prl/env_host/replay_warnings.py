"""The wording of the replay check's warnings."""

GAVE_UP = "the replay check gave up, because {}"

_FAILURES = {
    "unrepeatable": "reset() ignores its seed, or something else is random: one seed with the same actions gave "
    "different episodes. Instances may then play the same episodes, which makes evaluations wrong, or a run may not "
    "repeat. Call super().reset(seed=seed), draw all that varies from self.np_random, and keep nothing of earlier "
    "episodes. A curriculum that changes with the episode count has this effect too, and may be intended",
    "same-for-all-seeds": "reset() ignores its seed: two seeds gave the same series of episodes. Instances then play "
    "the same episodes, and evaluations repeat the first one. Call super().reset(seed=seed), and choose each episode "
    "with self.np_random. One fixed level has this effect too, and may be intended",
    "disturbed": "instances of the environment disturb each other: an episode changed, failed or hung when a second "
    "instance stepped beside it, so learning and returns may be wrong. If they use one server or file, give each its "
    "own by a parameter worker_index. If you gave --instances-per-process, omit it",
}


def failure_warning(verdict: str) -> str:
    """The warning about a verdict, or '' if it needs none."""
    return f"{_FAILURES[verdict]} (found by --replay-check)" if verdict in _FAILURES else ""
