"""The planner that experiments.plan had in the first release."""

from __future__ import annotations

from pathlib import Path

from experiments.costs.calibration import StepCosts
from experiments.machine.build import Build
from experiments.planning.profile import Profile, ppo_amounts
from experiments.planning.runs import *  # noqa: F403 (the old module offered them all)
from experiments.planning.runs import Run, Stage
from experiments.released import built_in
from experiments.released.cell import Cell


def left_out(cell: Cell, usable_cores: int) -> str:
    return cell.as_study_cell().reason_unavailable(Build(Path(), {}, {"usable_cores": usable_cores}, (), gpu_reason=""))


def launches_of(cell: Cell, profile: Profile, usable_cores: int) -> int:
    launches = cell.as_study_cell().count(ppo_amounts(profile), usable_cores)
    return launches if cell.regime == "as_is" else min(launches, cell.cost_launches_at_most or launches)


def estimate_seconds(cell: Cell, profile: Profile, cost_seconds: float, usable_cores: int) -> float:
    own, amounts = cell.as_study_cell(), ppo_amounts(profile)
    at_once = min(cell.workers, usable_cores) if cell.regime == "busy" else cell.workers
    more = 0.0 if cell.regime == "as_is" else own.length(amounts) * (cost_seconds - StepCosts().document) / at_once
    return built_in(cell.study).seconds(own, amounts) + more


class Planner:
    def __init__(self, profile: Profile, build: Build, cells: list[Cell], cost_seconds: float):
        self._profile, self._build, self._costs = profile, build, StepCosts(cost_seconds)
        self._study = Cell.as_study(cells)

    def run(self, cell: Cell, replicate: int) -> Run:
        return self._study.run(cell.as_study_cell(), ppo_amounts(self._profile), replicate, self._build, self._costs)

    def stages(self) -> list[Stage]:
        return self._study.stages(self._profile, self._build, self._costs)
