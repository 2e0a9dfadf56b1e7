"""What to change when a training gets more environments, and what that is predicted to cost in steps.

Each environment keeps its rollout length, so the round grows. The minibatch size and the learning rate stay, so a round
has more updates. Resets are staggered where they can be. docs/results.md has the evidence.

With rounds of B steps, a target takes S_min (1 + B / B_critical) steps (McCandlish et al., arXiv 1812.06162).
"""

from __future__ import annotations

from collections.abc import Container

from prl.records import Record

# Critical batch sizes in steps per round, by algorithm and task, from the study `learning_at_scale` under this rule.
# The learning rate was tuned for each batch. That study's report has their intervals.
CRITICAL_BATCHES = {
    "ppo": {"Pendulum-v1": 10900, "CartPole-v1": 2600, "InvertedPendulum-v5": 1050},
    "dqn": {"CartPole-v1": 460},
}


def growing_sizes(configuration: Record) -> dict[str, int]:
    """The options that are multiplied with the environments, and their present values."""
    settings = configuration["hyperparameters"]
    if "episodes" in settings:
        return {"envs": configuration["environments"], "episodes": settings["episodes"]}
    return {"envs": configuration["environments"], "steps-per-round": configuration["steps_per_round"]}


def added_options(profile: Record, given: Container[str]) -> dict[str, str]:
    """The options to add with more environments. `profile` is from `prl profile`; `given` names the user's options."""
    if profile.get("can_stagger_resets") and "--stagger-resets" not in given:
        return {"stagger-resets": "true"}
    return {}


def predicted_steps(algorithm: str, round_steps: int, grown_steps: int) -> Record | None:
    """The factor by which the grown round raises the steps to a target, from the study's best task to its worst.

    The result is None for an algorithm that the study did not measure.
    """
    batches = CRITICAL_BATCHES.get(algorithm)
    if not batches:
        return None
    factors = [(critical + grown_steps) / (critical + round_steps) for critical in batches.values()]
    return {"low": min(factors), "high": max(factors), "critical_batches": dict(batches)}
