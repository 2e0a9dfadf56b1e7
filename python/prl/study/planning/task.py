"""What one call of `make reproduce` works on: the studies, the profile, the build and the folder."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from prl.study.costs import calibration, reinforce_cost
from prl.study.costs.calibration import StepCosts
from prl.study.documents import load_documents
from prl.study.machine.build import Build
from prl.study.machine.hosts import Host
from prl.study.planning.profile import Profile
from prl.study.planning.quick import QUICK
from prl.study.planning.runs import Run, Stage
from prl.study.planning.study import Study, study_named
from prl.study.planning.study_name import respelt
from prl.study.running import optimum
from prl.study.running.freshness import read_run_record

# Selecting a group of an earlier release also selects the group to which some of its configurations have moved.
_SPLIT_FROM = {"algorithm_seeds.other_seeds": "algorithm_seeds.serial"}


@dataclass(frozen=True)
class Costs:
    """The calibrated step costs."""

    pendulum: StepCosts = field(default_factory=StepCosts)
    reinforce: dict[str, Any] = field(default_factory=dict)  # the measurements that REINFORCE's cost comes from

    @property
    def reinforce_seconds(self) -> float:
        return float(self.reinforce.get("step_cost_seconds", self.pendulum.reinforce))


@dataclass(frozen=True)
class Task:
    """The work of one call."""

    profile: Profile
    build: Build
    output: Path
    optimum_program: Path
    studies: tuple[Study, ...] = ()
    only: tuple[str, ...] = ()  # the studies or STUDY.GROUPs to run; empty for all
    deadline: float = math.inf  # the time.monotonic() after which no run continues

    @property
    def outside(self) -> Study | None:
        """The user's study from outside the repository, if any. It is then the only study."""
        return next((study for study in self.studies if study.directory), None)

    @property
    def is_quick(self) -> bool:
        return self.profile.name == QUICK and not self.outside

    @property
    def hosts(self) -> tuple[Host, ...]:
        return self.studies[0].hosts if self.studies else ()

    def uses_cost(self, *names: str) -> bool:
        """Whether the user's own study has one of these calibrated step costs."""
        cells = self.outside.cells if self.outside else ()
        return any(f"{{{name}}}" in cell.option("step-cost") for cell in cells for name in names)

    @property
    def calibrates(self) -> bool:
        return not self.outside or self.uses_cost(*(cost.name for cost in fields(StepCosts)))

    @property
    def calibrates_reinforce(self) -> bool:
        return self.has("reinforce") or self.uses_cost("reinforce")

    @property
    def records(self) -> Path:
        return self.output / "records"

    def has(self, name: str) -> bool:
        return any(study.name == name for study in self.studies)

    def chosen(self, stage: Stage) -> bool:
        """Whether this call runs the stage. The plan keeps all stages, so the report keeps earlier calls' results."""
        if self.only:
            used = [group for study in self.studies if study.name in self.only for group in study.uses]
            group = f"{stage.study}.{stage.group}"
            names = {stage.study, group, _SPLIT_FROM.get(group)}
            return stage.control or group in used or not names.isdisjoint(self.only)
        return not any(study.name == stage.study and self.profile.name in study.on_request_in for study in self.studies)

    def serving_claims(self, stages: Sequence[Stage]) -> list[Stage]:
        """The stages on which verdicts rest. Unless a group says otherwise, those are all of a study with a claim."""
        studies = {study.name: study for study in self.studies}
        serving = []
        for stage in stages:
            study = studies[stage.study]
            if stage.control or study.serves_claims.get(stage.group, True):
                serving.append(stage)
        return serving

    def stages(self, costs: Costs) -> list[Stage]:
        both = replace(costs.pendulum, reinforce=costs.reinforce_seconds)
        return [stage for study in self.studies for stage in study.stages(self.profile, self.build, both)]

    def calibration_run(self) -> Run:
        study = study_named("ppo")
        serial = next(cell for cell in study.cells if cell.name == "as_is.serial")
        amounts = calibration.calibration_amounts(self.profile)
        return study.run(replace(serial, name=calibration.CELL_NAME), amounts, 1, self.build, StepCosts())

    def design_calibration_run(self) -> Run | None:
        """The calibration run of the PPO document's PyTorch design, or None if that is not run with a step cost."""
        for study in [study_named("ppo")] if self.uses_cost("design") else self.studies:
            amounts = study.amounts_of(self.profile)
            for cell in study.cells:
                if (
                    cell.name == "wait.torch-single"
                    and cell.count(amounts, 1)
                    and not cell.reason_unavailable(self.build)
                ):
                    trial = replace(cell, name=calibration.DESIGN_CELL_NAME, warm="")
                    return study.run(trial, amounts, 1, self.build, StepCosts())
        return None

    def reinforce_calibration_run(self) -> Run:
        return reinforce_cost.whole_training(
            study_named("reinforce"), load_documents(), self.build, self.profile.seed_offset
        )

    def reinforce_calibration(self, run: Run) -> dict[str, Any]:
        record = read_run_record(self.records / run.record)
        return reinforce_cost.calibrate(record, run.record, reinforce_cost.target_seconds(load_documents()))

    def optimum_due(self) -> bool:
        if self.outside or self.is_quick:
            return False
        return (not self.only or "ppo" in self.only) and not self.optimum_record().is_file()

    def optimum_record(self) -> Path:
        return self.records / optimum.optimum_name(self.optimum_arguments(), self.build)

    def optimum_arguments(self) -> list[str]:
        return optimum.optimum_arguments(self.profile, load_documents())


def chosen_names(text: str, studies: Sequence[Study]) -> tuple[str, ...]:
    """The studies and groups that --only names. Raises ValueError with the known ones."""
    known = {study.name: [f"{study.name}.{cell.group}" for cell in study.cells] for study in studies}
    names = tuple(text.replace(",", " ").split())
    if len(studies) == 1:
        names = tuple(respelt(name, studies[0].name) for name in names)
    for name in names:
        groups = known.get(name.partition(".")[0], [])
        if name not in known and name not in groups:
            raise ValueError(
                f"--only '{name}' is unknown in this plan: give some of {', '.join(dict.fromkeys(groups or known))}"
            )
    return names
