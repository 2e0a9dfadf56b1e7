"""What a step is made to cost, calibrated once a profile by serial rounds of R steps without cost.

The document's single process makes 245 steps/s. Our environments cost nanoseconds, so a step is given the cost T that
makes a serial round, learner included, last R / 245 seconds:

  T = (R / 245 - seconds of a round) / R

The document's own program is slower than prl, and slower still after each sleep. It gets a cost of its own, from a run
with a trial cost T':

  T = T' + 1 / 245 - seconds of a step in that run

Where W workers are to collect for as long as the learner learns, a step costs

  T = W * seconds of learning / R

The studies that use this cost run preset d4, whose network is smaller than that of the calibration's run. Its seconds of
learning are taken to be shorter in proportion to its parameters.
"""

from __future__ import annotations

from dataclasses import dataclass
from statistics import median
from typing import Any

from prl.study.documents import Documents
from prl.records import SCHEMA_VERSION

FILE_NAME = "calibration.json"
D4_PARAMETERS = 67_331


@dataclass(frozen=True)
class StepCosts:
    """Of PPO on Pendulum-v1, in seconds; as guessed until they are measured."""

    document: float = 0.004  # T of the first equation
    learning: float = 0.0001  # T of the second one, for one worker
    reinforce: float = 0.0003  # T of python/prl/study/costs/reinforce_cost.py
    design: float = 0.0015  # T of the document's own program, and T'

    def fill(self, text: str, workers: int) -> str:
        """`text` with its {document}, {design}, {learning} and {reinforce}. Raises ValueError for another name."""
        seconds = {
            "document": f"{round(1e6 * self.document)}us",
            "design": f"{round(1e6 * self.design)}us",
            "learning": f"{round(1e6 * (workers * self.learning))}us",
            "reinforce": f"{1e6 * self.reinforce:.2f}us",
        }
        try:
            return text.format_map(seconds)
        except KeyError as error:
            raise ValueError(f"step cost {text!r}: {error} is not known; expected one of {', '.join(seconds)}") from error


def target_steps_per_second(documents: Documents) -> float:
    return float(documents.row("D4.speed", "single-process PPO", 1)["fps"])


def step_cost_seconds(round_seconds: float, steps_per_round: int, target: float) -> float:
    """T by the equation above, in whole microseconds. Raises ValueError if the round alone is slower than the target."""
    cost = (steps_per_round / target - round_seconds) / steps_per_round
    if cost <= 0:
        raise ValueError(
            f"a round of {steps_per_round} steps takes {round_seconds:.3f} s without any step cost, more than the "
            f"{steps_per_round / target:.3f} s that {target:g} steps/s leave: no cost can be calibrated on this machine"
        )
    return round(cost * 1e6) / 1e6


def calibrate(record: dict[str, Any], record_name: str, target: float) -> dict[str, Any]:
    """The calibration document from the record of the run without cost."""
    steps_per_round = int(record["configuration"]["steps_per_round"])
    rounds = record["seconds"]["rounds"]
    round_seconds = median(float(sample["total"]) for sample in rounds)
    return {
        "schema_version": SCHEMA_VERSION,
        "kind": "calibration",
        "record": record_name,
        "rounds": len(rounds),
        "steps_per_round": steps_per_round,
        "target_steps_per_second": target,
        "round_seconds_without_cost": round_seconds,
        "step_cost_seconds": step_cost_seconds(round_seconds, steps_per_round, target),
        "learning_seconds_per_step": median(float(sample["learn"]) for sample in rounds) / steps_per_round,
        "parameters": record.get("counts", {}).get("parameters", D4_PARAMETERS),
    }


def design_step_cost(record: dict[str, Any], target: float) -> float:
    """From the run with the trial cost. It is 0 on a machine where the program is slower than the target anyway."""
    return max(0.0, round(StepCosts.design + 1 / target - 1 / float(record["steps_per_second"]), 6))


def step_costs(document: dict[str, Any]) -> StepCosts:
    """Of what calibrate() made."""
    design = float(document.get("design_step_cost_seconds", StepCosts.design))
    learning = float(document["learning_seconds_per_step"]) * (D4_PARAMETERS / document.get("parameters", D4_PARAMETERS))
    return StepCosts(float(document["step_cost_seconds"]), learning, design=design)
