"""Study `tabular` under the names of the first release (experiments/released)."""

from __future__ import annotations

from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import Any

from experiments.machine.build import Build
from experiments.costs.calibration import StepCosts
from experiments.planning.runs import Stage
from experiments.planning.profile import Profile
from experiments.released import View, built_in, entries
from experiments.planning.study import StudyCell

FOLDER = Path(__file__).resolve().parents[1]


@dataclass(frozen=True)
class TabularCell(View):
    study = "tabular"
    group: str
    collect: str
    workers: int
    amount: str
    replicates: str
    timed: bool
    options: tuple[tuple[str, str], ...]
    kind: str = "tabular"

    def as_dict(self) -> dict[str, Any]:
        return {**asdict(self), "options": dict(self.options)}

    @property
    def step_cost(self) -> str:
        return dict(self.options).get("step-cost", "none")

    def as_study_cell(self) -> StudyCell:
        options = {"algorithm": "q-learning", **dict(self.options), "steps": f"{{{self.amount}}}"}
        return replace(self.like(self.group, {}), options=tuple(options.items()), replicates=self.replicates, timed=self.timed)

    def arguments(self, profile: Profile, replicate: int) -> list[str]:
        return self.as_study_cell().arguments(profile.tabular, replicate, StepCosts())


def load_tabular_cells(path: Path | None = None) -> list[TabularCell]:
    if path is None:
        return [replace(c, options=tuple(o for o in c.options if o[0] not in ("algorithm", "steps"))) for c in TabularCell.all()]
    cells = []
    for group, name, shared, own in entries(path):
        options = {**shared["options"], **own}
        mode = (options["collect"], int(options.get("workers", "1")))
        amounts = (shared["amount"], shared["replicates"], shared.get("timed", False))
        cells.append(TabularCell(f"tabular.{group}-{name}", group, *mode, *amounts, tuple(options.items())))
    return cells


def estimate_seconds(cell: TabularCell, profile: Profile) -> float:
    return built_in(cell.study).seconds(cell.as_study_cell(), profile.tabular)


def tabular_stages(profile: Profile, build: Build, cells: list[TabularCell]) -> list[Stage]:
    return TabularCell.as_study(cells).stages(profile, build, StepCosts())
