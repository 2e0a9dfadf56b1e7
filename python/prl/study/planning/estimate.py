"""How long planned runs take on this machine.

A study's `seconds` are those of the reference machine. The calibration runs say how much slower this one computes.
Injected step costs and limited links take the same time everywhere.
"""

from __future__ import annotations

from statistics import geometric_mean

from prl.study.costs.calibration import StepCosts, target_steps_per_second
from prl.study.documents import load_documents
from prl.study.planning.runs import Run, Stage
from prl.study.planning.task import Costs

# The results of the calibration runs on the reference machine.
_LEARNING_SECONDS_PER_STEP = 65e-6
_REINFORCE_SECONDS = 2.2
_PYTORCH_SECONDS_PER_STEP = 1.8e-3
_COMPUTING_SHARE_WITH_COST = 0.25
# The time to measure the core-to-core latency twice, and to check the record.
_AROUND_A_TIMED_RUN_SECONDS = 0.06
# The least time of a run that starts Python or MPI, however much another profile shortens it.
_START_UP_SECONDS = 0.5
# The estimate for a configuration without `seconds`. The progress display corrects it after its group's first run.
_UNKNOWN_SECONDS = 5.0


def slowness(costs: Costs) -> float:
    """How many times slower this machine computes than the reference one; 1 until both calibrations have run."""
    if not costs.reinforce:
        return 1.0
    learning = costs.pendulum.learning / _LEARNING_SECONDS_PER_STEP
    ratios = [learning, costs.reinforce["seconds_without_cost"] / _REINFORCE_SECONDS]
    # Wide vector units speed up prl's kernels, but not the many runs that mostly execute Python.
    if costs.pendulum.design != StepCosts.design:
        pytorch_seconds = 1 / target_steps_per_second(load_documents()) - costs.pendulum.design
        ratios.append(pytorch_seconds / _PYTORCH_SECONDS_PER_STEP)
    return geometric_mean(ratios)


def wall_seconds(stage: Stage, run: Run, slower: float) -> float:
    """The wall time that the run adds to its stage, which is a batch of runs that may share the machine."""
    waits = any(mark in word for word in run.arguments for mark in ("wait:", "busy:", "mbit"))
    computing = _COMPUTING_SHARE_WITH_COST if waits else 1.0
    planned = run.estimate_seconds or _UNKNOWN_SECONDS
    seconds = max(planned, _START_UP_SECONDS if run.program or "mpi" in run.arguments else 0.0)
    seconds *= 1 + computing * (slower - 1)
    if stage.slots > 1:
        return seconds / min(stage.slots, len(stage.runs))
    return seconds + _AROUND_A_TIMED_RUN_SECONDS * slower
