"""Trials of several instances of a user's environment in one process, judged by the parameters' digest."""

from __future__ import annotations

import math
from dataclasses import replace

from prl.advice.problem import Problem
from prl.advice.question import Question, estimate, named
from prl.advice.race import Race
from prl.advice.workload import Workload
from prl.errors import Error
from prl.measuring.clock import Budget, OutOfTime
from prl.measuring.victory import is_victory
from prl.options import without
from prl.records import Record

_OPTION = "--instances-per-process"
# Sharing saves a switch between processes in each step, which no race can show beside more work than this.
_COSTLY_STEP_SECONDS = 500e-6
_FEWEST_PAIRS = 5  # unless the budget ends first
_MOST_PAIRS = 15
_SHORT_TRIAL_SECONDS = 2.0
_FEWEST_TRIAL_STEPS = 16
_MOST_TRIAL_STEPS = 256


def _has_a_process_for_each_instance(problem: Problem, workload: Workload) -> bool:
    """Whether the environment is a user's, and the user has kept the default. Gymnasium's own ids name no module."""
    if not workload.in_python or _OPTION in problem.names():
        return False
    kind, _, source = workload.profile["configuration"].get("environment", "").partition(":")
    return kind == "py" or ":" in source


def may_gain(problem: Problem, workload: Workload) -> bool:
    if workload.environments == 1 or workload.seconds > _COSTLY_STEP_SECONDS * workload.steps:
        return False
    return _has_a_process_for_each_instance(problem, workload)


def offer(question: Question, workload: Workload, exact: Race, share: float) -> Record | None:
    """The advised mode with one process for each worker's instances, if that is faster and has the same digest."""
    leader = exact.leader()
    count = math.ceil(workload.environments / leader.workers)
    digests = set(exact.digests[leader])
    if count == 1 or len(digests) > 1 or not may_gain(question.problem, workload):
        return None
    exact.budget.say("timing instances that share a process")
    shared = replace(leader, instances_per_process=count)
    race = Race(exact.problem, exact.options, exact.budget)
    for pairs in range(1, _MOST_PAIRS + 1):
        has_run = race.run_pass([shared, leader], share)
        if leader in race.failures:
            exact.failures[leader] = race.failures[leader]
        # A vector factory refuses the option, and so ends the trial here.
        if race.failures or digests.union(*race.digests.values()) != digests:
            return None
        if not has_run or (pairs >= _FEWEST_PAIRS and is_victory(race.ratio(shared, leader))):
            break
    if len(race.speeds) < 2 or race.disturbed:
        return None
    gain = race.ratio(shared, leader)
    if not is_victory(gain):
        return None
    return {**named(question, shared), "instances_per_process": count, "speed_over_advised": estimate(gain)}


def seems_harmless(problem: Problem, workload: Workload, budget: Budget) -> bool:
    """Whether two instances may share a process: a short training then ends as it does with a process for each."""
    if not _has_a_process_for_each_instance(problem, workload):
        return True
    affordable = _SHORT_TRIAL_SECONDS * workload.steps / workload.seconds
    steps = _FEWEST_TRIAL_STEPS * max(1, int(min(affordable, _MOST_TRIAL_STEPS) / _FEWEST_TRIAL_STEPS))
    options = f"--envs 2 --steps-per-round {steps} --rounds 1 --evaluate-every 0 --final-episodes 0"
    if "learning_starts" in workload.profile["configuration"]["hyperparameters"]:
        # Only updates let the steps reach the digest.
        options += f" --learning-starts 0 --batch {steps // 2}"
    sizes = "--steps", "--n-envs", "--n-steps", "--train-freq", "--batch-size"
    short = Problem(problem.program, tuple(without(problem.words, *sizes)))
    budget.say("testing whether instances can share a process")
    try:
        apart = short.launch(options, budget.left())
        together = short.launch(f"{options} {_OPTION} 2", budget.left())
    except Error, OutOfTime:
        return False
    return bool(apart["parameters_digest"] == together["parameters_digest"])
