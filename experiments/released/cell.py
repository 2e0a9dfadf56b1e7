"""Study `ppo` under the names of the first release (experiments/released)."""

from __future__ import annotations

from dataclasses import dataclass, replace
from pathlib import Path

from experiments.costs.calibration import StepCosts
from experiments.criteria.definitions import REGIMES
from experiments.planning.profile import Profile, ppo_amounts
from experiments.released import View, entries, options_of
from experiments.planning.study import StudyCell

FOLDER = Path(__file__).resolve().parents[1]


@dataclass(frozen=True)
class Cell(View):
    study = "ppo"
    kind: str  # timing, learning, bits, direct
    regime: str
    environment: str
    preset: str
    collect: str
    workers: int
    environments: int
    learner_threads: int
    inference: str = "workers"
    agreement: str = "none"
    cost_launches_at_most: int = 0  # with a step cost; 0: as many as the profile says

    def as_study_cell(self) -> StudyCell:
        cell = self.like(self.regime if self.kind == "timing" else self.kind, options_of(cell_arguments(self)))
        if self.preset == "d4-faithful":
            return cell
        # The study widens the value head of that preset only. A caller's own preset keeps its network.
        return replace(cell, options=tuple(option for option in cell.options if option[0] != "value-hidden"))


def load_cells(path: Path | None = None) -> list[Cell]:
    if path is None:
        return Cell.all()
    cells = []
    for kind, name, shared, own in entries(path):
        settings = {**shared, **own}
        for regime in settings.pop("regimes", REGIMES) if kind == "timing" else [settings.pop("regime", "as_is")]:
            cells.append(Cell(f"{regime if kind == 'timing' else kind}.{name}", kind, regime, **settings))
    return cells


def step_cost(regime: str, seconds: float) -> str:
    return "none" if regime == "as_is" else f"{regime}:{round(seconds * 1e6)}us"


def cell_arguments(cell: Cell) -> list[str]:
    """The part of the command line that says which cell it is."""
    return [
        *("--algorithm", "ppo", "--env", cell.environment, "--preset", cell.preset),
        *("--collect", cell.collect, "--workers", str(cell.workers)),
        *("--inference", cell.inference, "--agreement", cell.agreement),
        *("--learner-threads", str(cell.learner_threads), "--envs", str(cell.environments)),
    ]


def length_arguments(steps: int, steps_per_round: int, warmup_rounds: int) -> list[str]:
    return [
        *("--steps", str(steps), "--steps-per-round", str(steps_per_round)),
        *("--warmup-rounds", str(warmup_rounds)),
    ]


def evaluation_arguments(profile: Profile, wanted: bool) -> list[str]:
    if not wanted:
        return ["--evaluate-every", "0", "--final-episodes", "0"]
    return [
        *("--evaluate-every", str(profile.evaluation_every_rounds)),
        *("--evaluation-episodes", str(profile.evaluation_episodes)),
        *("--final-episodes", str(profile.final_episodes), "--evaluation-action", "mean"),
    ]


def run_arguments(cell: Cell, profile: Profile, replicate: int, cost_seconds: float) -> list[str]:
    """The whole command line of one run, without the program and the record's path."""
    return cell.as_study_cell().arguments(ppo_amounts(profile), replicate, StepCosts(cost_seconds))
