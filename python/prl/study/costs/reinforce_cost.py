"""The step cost of study `reinforce`.

The document's serial training takes M minutes. Ours takes seconds, so a step is given the cost T that makes the serial
training, learner included, last as long:

  T = (60 M - seconds of the whole serial training without cost) / its environment steps
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from prl.study.machine.build import Build
from prl.study.costs.calibration import StepCosts
from prl.study.documents import Documents
from prl.study.planning.runs import Run
from prl.study.planning.study import Study

TABLE = "D0.reinforce"
CALIBRATION_CELL = "reinforce.calibration"


def target_seconds(documents: Documents) -> float:
    return 60.0 * float(documents.row(TABLE, "serial")["minutes"])


def whole_training(study: Study, documents: Documents, build: Build, seed_offset: int = 0) -> Run:
    """The whole serial training without cost, whatever the profile: T is of the document's epochs."""
    serial = next(cell for cell in study.cells if cell.name == "reinforce.as_is-serial")
    epochs = int(documents.tables[TABLE]["setting"]["epochs"])
    return study.run(replace(serial, name=CALIBRATION_CELL), {"epochs": epochs, "seed_offset": seed_offset}, 1, build, StepCosts())


def calibrate(record: dict[str, Any], record_name: str, target: float) -> dict[str, Any]:
    """T by the equation above, and what it is of, for the plan. Raises ValueError if the training alone takes longer."""
    steps = int(record["counts"]["environment_steps"])
    seconds = sum(float(sample["total"]) for sample in record["seconds"]["rounds"])
    cost = (target - seconds) / steps
    if cost <= 0:
        raise ValueError(
            f"the serial training takes {seconds:.0f} s without any step cost, more than the document's {target:.0f} s: "
            "no cost can be calibrated on this machine"
        )
    return {
        "record": record_name,
        "epochs": len(record["seconds"]["rounds"]),
        "steps": steps,
        "seconds_without_cost": seconds,
        "target_seconds": target,
        "step_cost_seconds": round(cost * 1e8) / 1e8,
    }
