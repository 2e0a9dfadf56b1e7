"""A profile: how much of everything is run."""

from __future__ import annotations

import tomllib
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any
from prl.suite import SUITE

FOLDER = SUITE / "experiments"


@dataclass(frozen=True)
class Profile:
    name: str
    launches: int
    timing_steps_per_round: int
    timing_rounds: int
    cost_launches: int
    cost_steps_per_round: int
    cost_rounds: int
    warmup_rounds: int
    calibration_rounds: int
    learning_seeds: int
    learning_steps: int
    evaluation_every_rounds: int
    evaluation_episodes: int
    final_episodes: int
    bits_rounds: int
    direct_seeds: int
    direct_steps: int
    optimum: dict[str, int]
    tabular: dict[str, int]
    rules: dict[str, int]
    reinforce: dict[str, int]
    seed_offset: int = 0  # added to every seed, but for groups that name their first_seed
    short_cost_steps: int = 0  # of a round that needs no full length with a step cost; 0: cost_steps_per_round
    best_case_seeds: int = 0  # 0: learning_seeds
    programs: dict[str, int] = field(default_factory=dict)  # amounts of the documents' own programs
    budget_factor: float = 0.0  # of the groups' budgets for open questions

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)


def profile_names(path: Path = FOLDER / "profiles.toml") -> list[str]:
    return list(tomllib.loads(path.read_text(encoding="utf-8")))


def load_profile(name: str, path: Path = FOLDER / "profiles.toml") -> Profile:
    """Raises ValueError with the known names for an unknown one."""
    profiles = tomllib.loads(path.read_text(encoding="utf-8"))
    if name not in profiles:
        raise ValueError(f"profile {name!r} is not known; it is one of: {', '.join(profiles)}")
    return Profile(name=name, **profiles[name])


def ppo_amounts(profile: Profile) -> dict[str, Any]:
    short = profile.short_cost_steps or profile.cost_steps_per_round
    return {
        **profile.as_dict(),
        "document_seeds": profile.learning_seeds,
        **profile.programs,
        "best_case_seeds": profile.best_case_seeds or profile.learning_seeds,
        "short_cost_round": short,
        "short_cost_steps": profile.cost_rounds * short,
        "timing_steps": profile.timing_rounds * profile.timing_steps_per_round,
        "best_case_steps": profile.learning_steps // 5,
        "cost_steps": profile.cost_rounds * profile.cost_steps_per_round,
        "bits_steps": profile.bits_rounds * profile.timing_steps_per_round,
    }


def tabular_amounts(profile: Profile) -> dict[str, int]:
    return {"deciding_seeds": profile.tabular.get("agent_seeds", 0), **profile.tabular}


def rules_amounts(profile: Profile) -> dict[str, int]:
    return dict.fromkeys(("deciding_seeds", "slow_seeds"), profile.rules.get("seeds", 0)) | profile.rules
