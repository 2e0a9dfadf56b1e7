"""A profile: the settings that all studies of a run share. Each study has its own amounts for it."""

from __future__ import annotations

from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from prl.input_file import load_toml
from prl.suite import SUITE

FOLDER = SUITE / "experiments"
SMOKE = "smoke"


@dataclass(frozen=True)
class Profile:
    name: str
    calibration_rounds: int
    optimum: dict[str, int] = field(default_factory=dict)  # the options of pendulum_optimum; empty if it is not run
    seed_offset: int = 0  # added to the seeds of studies with `profile_seeds`
    budget_factor: float = 0.0  # multiplies the groups' budgets for open questions

    def as_dict(self) -> dict[str, Any]:
        return asdict(self)


def profile_names(path: Path = FOLDER / "profiles.toml") -> list[str]:
    return list(load_toml(path))


def load_profile(name: str, path: Path = FOLDER / "profiles.toml") -> Profile:
    """Raises ValueError with the known names for an unknown one."""
    profiles = load_toml(path)
    if name not in profiles:
        raise ValueError(f"profile {name!r} is not known; it is one of: {', '.join(profiles)}")
    return Profile(name=name, **profiles[name])
