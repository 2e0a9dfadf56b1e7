"""Where a serial run spends its time: single steps by `prl profile`, and whole rounds by `prl train`."""

from __future__ import annotations

from dataclasses import dataclass

from prl.advice.problem import Budget, Problem
from prl.records import Record


@dataclass(frozen=True)
class Workload:
    """Seconds, updates and bytes are of one round."""

    title: str
    environments: int
    steps: float
    collect_seconds: float
    learn_seconds: float
    updates: float
    cores: int
    profile: Record
    start_up_seconds: float = 0.0  # of a launch, warm-up included
    steady: str = ""  # options with which the first counted round is like any later one

    @property
    def seconds(self) -> float:
        return self.collect_seconds + self.learn_seconds

    @property
    def blocks(self) -> bool:
        """A single Python environment is off the CPU for a part of every step, while its interpreter wakes up."""
        return bool(self.profile["cpu_share"] < 0.7)


def launch_seconds(budget: Budget) -> float:
    """How long the counted rounds of one launch should take."""
    return min(1.0, max(0.08, budget.seconds / 120))


def measure(problem: Problem, budget: Budget) -> Workload:
    """Raises Error and OutOfTime."""
    budget.say("profiling steps, resets and a serial round")
    profile = problem.launch("", budget.left(), "profile")
    problem = problem.without_length()
    steady = "--evaluate-every 0 --final-episodes 0 --warmup-rounds 1"
    before = budget.used()
    record = problem.launch(f"{steady} --rounds 1", budget.left())
    start_up = budget.used() - before - record["curve"][-1]["seconds"]
    configuration = record["configuration"]
    settings = configuration["hyperparameters"]
    if replays := "learning_starts" in settings:
        steady += (
            f" --learning-starts 0 --warmup-rounds {1 + 2 * settings['batch'] // configuration['steps_per_round']}"
        )
    rounds = min(4000, round(launch_seconds(budget) / record["seconds"]["rounds"][0]["total"]))
    if replays:
        # The first round had no updates, so it says nothing of how long one takes.
        record = problem.launch(f"{steady} --rounds 4", budget.left())
        rounds = min(4000, round(4 * launch_seconds(budget) / record["curve"][-1]["seconds"]))
    if rounds > record["counts"]["rounds"]:
        record = problem.launch(f"{steady} --rounds {rounds}", budget.left())
    counts, seconds = record["counts"], record["seconds"]
    return Workload(
        f"{configuration['algorithm']} on {configuration['environment']}",
        configuration["environments"],
        counts["environment_steps"] / counts["rounds"],
        seconds["collect"] / counts["rounds"],
        seconds["learn"] / counts["rounds"],
        counts["updates"] / counts["rounds"],
        record["machine"]["physical_cores"],
        profile,
        start_up,
        steady,
    )
