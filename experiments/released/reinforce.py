"""Study `reinforce` under the names that experiments.reinforce had in the first release."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from experiments.costs.calibration import StepCosts
from experiments.costs.reinforce_cost import *  # noqa: F403 (the old module offered them all)
from experiments.costs.reinforce_cost import whole_training
from experiments.criteria.definitions import REGIMES
from experiments.criteria.documents import Documents
from experiments.machine.build import Build
from experiments.planning.profile import Profile
from experiments.planning.runs import Run, Stage
from experiments.planning.study import StudyCell
from experiments.released import View, built_in, entries


@dataclass(frozen=True)
class ReinforceCell(View):
    study = "reinforce"
    kind: str
    group: str
    collect: str
    workers: int
    environments: int
    shards: int
    agreement: str
    seed: int = 0
    final_episodes: int = 0

    def as_study_cell(self) -> StudyCell:
        mode = {key: getattr(self, key) for key in ("collect", "workers", "shards", "agreement")}
        rest = {"envs": self.environments, "seed": self.seed or "{replicate}", "final-episodes": self.final_episodes}
        return self.like(self.group, {**mode, **rest})


def load_reinforce_cells(path: Path | None = None) -> list[ReinforceCell]:
    if path is None:
        return ReinforceCell.all()
    cells = []
    for kind, name, shared, own in entries(path):
        settings = {"workers": 1, "shards": 1, "agreement": "none", **shared, **own}
        for group in settings.pop("regimes", REGIMES) if kind == "timing" else [kind]:
            cells.append(ReinforceCell(f"reinforce.{group}-{name}", kind, group, **settings))
    return cells


def left_out(cells: Iterable[ReinforceCell], usable_cores: int) -> dict[str, str]:
    return ReinforceCell.as_study(cells).reasons(Build(Path(), {}, {"usable_cores": usable_cores}, ()))


def estimate_seconds(cell: ReinforceCell, epochs: int, cost_seconds: float) -> float:
    return built_in(cell.study).seconds(cell.as_study_cell(), {"epochs": epochs})


def calibration_run(cells: list[ReinforceCell], documents: Documents, build: Build) -> Run:
    return whole_training(ReinforceCell.as_study(cells), documents, build)


def reinforce_stages(profile: Profile, build: Build, cells: list[ReinforceCell], cost_seconds: float) -> list[Stage]:
    return ReinforceCell.as_study(cells).stages(profile, build, StepCosts(reinforce=cost_seconds))
