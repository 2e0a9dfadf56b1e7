"""Where a serial run spends its time: single steps by `prl profile`, and whole rounds by `prl train`."""

from __future__ import annotations

import math
import statistics
import sys
from dataclasses import dataclass, field, replace

from prl import core_distance
from prl.advice.problem import Problem
from prl.errors import Error
from prl.measuring.clock import Budget, OutOfTime
from prl.modes import network_name
from prl.records import Record, void_timings
from prl.thread_traits import work_seconds

# Two whole serial rounds may take this share of the budget. Slower steps are timed in shortened rounds.
SERIAL_SHARE = 0.3
_SHORT_ROUND_SECONDS = 5.0
_STEADY = "--evaluate-every 0 --final-episodes 0 --warmup-rounds 1"


@dataclass(frozen=True)
class Workload:
    """The measured cost of a serial run. Seconds, updates and bytes are per round."""

    title: str
    environments: int
    steps: float
    collect_seconds: float
    learn_seconds: float
    updates: float
    cores: int
    profile: Record
    start_up_seconds: float = 0.0  # per launch, warm-up included
    steady: str = ""  # options with which the first counted round is like any later one
    shortened_to: int | None = None  # steps of the round that the seconds are scaled from; 0: only single steps
    cache_line_seconds: float = 100e-9  # from one core to another; the default is of cores that share a cache
    void_timings: str = ""  # why the timings are void; empty if they are valid
    commit: str = "unknown"  # the commit of the program that was timed
    accounted_shares: dict[str, float] = field(default_factory=dict)  # by kind of work, if the record has them

    @property
    def seconds(self) -> float:
        return self.collect_seconds + self.learn_seconds

    @property
    def work_shares(self) -> dict[str, float]:
        """Of steps, inference and learning. Without a record's accounting, single steps divide the collection."""
        if self.accounted_shares:
            return self.accounted_shares
        collecting = self.collect_seconds / self.seconds
        inference = collecting * self.profile["inference_seconds"]["mean"] / _step_seconds(self.profile)
        return {"steps": collecting - inference, "inference": inference, "learning": 1 - collecting}

    @property
    def in_python(self) -> bool:
        return bool(self.profile["simulator"].startswith("Python"))

    @property
    def has_module(self) -> bool:
        """Whether the network is a user's PyTorch module, for which each worker starts an interpreter."""
        return "network" in self.profile.get("configuration", {})

    @property
    def blocks(self) -> bool:
        return steps_block(self.profile)


def steps_block(profile: Record) -> bool:
    """Whether steps mostly block. The threshold is low, as a Python step also waits for its interpreter to wake."""
    return bool(profile.get("cpu_share", 1.0) < 0.7)


def launch_seconds(budget: Budget) -> float:
    """How long the counted rounds of one launch should take. Longer launches scatter almost as much."""
    return min(0.3, max(0.08, budget.seconds / 240))


def _profile(problem: Problem, budget: Budget) -> Record:
    budget.say("profiling steps, resets and a serial round")
    profile = problem.launch(f"{problem.replay_check()} --keep-arguments", budget.left(), "profile")
    if seconds := profile.get("replay_seconds"):
        budget.say(f"the replay check took {seconds:.2f} s, and its verdict is '{profile['replay_check']}'")
    for warning in profile["warnings"]:
        print(f"prl: warning: {warning}", file=sys.stderr)
    return profile


def _accounted_shares(record: Record) -> dict[str, float]:
    seconds = work_seconds(record) if record.get("accounting") else {}
    return {kind: spent / sum(seconds.values()) for kind, spent in seconds.items()}


def _workload(record: Record, profile: Record, start_up: float, steady: str) -> Workload:
    configuration, counts, seconds = record["configuration"], record["counts"], record["seconds"]
    title = f"{configuration['algorithm']} on {configuration['environment']}"
    if network := network_name(configuration):
        title += f" with the network {network}"
    return Workload(
        title,
        configuration["environments"],
        counts["environment_steps"] / counts["rounds"],
        seconds["collect"] / counts["rounds"],
        seconds["learn"] / counts["rounds"],
        counts["updates"] / counts["rounds"],
        record["machine"]["physical_cores"],
        profile,
        start_up,
        steady,
        void_timings=void_timings(record["machine"]),
        commit=record.get("provenance", {}).get("commit", "unknown"),
        accounted_shares=_accounted_shares(record),
    )


def _with_measured_cores(workload: Workload, problem: Problem) -> Workload:
    trips = core_distance.measure(problem.program.with_name(core_distance.PROGRAM)).round_trip_seconds
    return replace(workload, cache_line_seconds=statistics.median(trips) / 2) if trips else workload


def _step_seconds(profile: Record) -> float:
    return float(profile["step_seconds"]["mean"] + profile["inference_seconds"]["mean"])


def _seconds_since(before: float, budget: Budget, record: Record) -> float:
    """The seconds of the launch that has just written the record."""
    return float(budget.used() - before - record.get("waited_seconds", 0.0))


def _from_single_steps(profile: Record) -> Workload:
    steps = profile["configuration"]["steps_per_round"]
    counts, seconds = (
        {"rounds": 1, "environment_steps": steps, "updates": 0},
        {"collect": steps * _step_seconds(profile)},
    )
    made_up = {**profile, "counts": counts, "seconds": {**seconds, "learn": 0.0}}
    return replace(_workload(made_up, profile, 0.0, _STEADY), shortened_to=0)


def _from_a_short_round(problem: Problem, budget: Budget, profile: Record, seconds: float) -> Workload:
    """Scales the workload up from a round with fewer steps, or from single steps if the options forbid such a round."""
    whole = _from_single_steps(profile)
    steps = max(2, int(min(seconds, budget.left() / 6) / _step_seconds(profile)))
    environments = min(whole.environments, steps)
    steps -= steps % environments
    before = budget.used()
    try:
        options = f"{_STEADY} --rounds 1 --envs {environments} --steps-per-round {steps}"
        record = problem.without_length().launch(options, budget.left())
    except Error, OutOfTime:
        return whole
    phases, scale = record["seconds"], whole.steps / steps
    return replace(
        whole,
        collect_seconds=scale * phases["collect"],
        learn_seconds=scale * phases["learn"],
        updates=scale * record["counts"]["updates"],
        start_up_seconds=max(0.0, _seconds_since(before, budget, record) - 2 * record["curve"][-1]["seconds"]),
        shortened_to=steps,
        accounted_shares=_accounted_shares(record),
    )


def measure_or_shorten(problem: Problem, budget: Budget, most_seconds: float = math.inf) -> Workload:
    """Measures the workload, from a shortened round if a whole one is too slow.

    Raises Error, and OutOfTime if not even single steps were timed or if something other than the steps was slow.
    """
    profile = _profile(problem, budget)
    configuration = profile["configuration"]
    if configuration["steps_per_round"] * _step_seconds(profile) <= min(
        most_seconds, SERIAL_SHARE * budget.seconds / 2
    ):
        return measure(problem, budget, profile)
    if "episodes" not in configuration["hyperparameters"]:
        return _from_a_short_round(problem, budget, profile, min(most_seconds, _SHORT_ROUND_SECONDS))
    try:
        # A round of whole episodes cannot be shortened, and often has far fewer steps than its maximum.
        return measure(problem, budget, profile)
    except OutOfTime:
        return _from_single_steps(profile)


def measure(problem: Problem, budget: Budget, profile: Record | None = None) -> Workload:
    """Measures the workload from whole serial rounds. Raises Error and OutOfTime."""
    profile = profile or _profile(problem, budget)
    problem, steady = problem.without_length(), _STEADY
    before = budget.used()
    record = problem.launch(f"{steady} --rounds 1", budget.left())
    start_up = _seconds_since(before, budget, record) - record["curve"][-1]["seconds"]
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
    return _with_measured_cores(_workload(record, profile, start_up, steady), problem)
