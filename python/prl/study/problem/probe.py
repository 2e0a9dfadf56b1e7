"""Short serial runs of a user's problem, which tell how long the runs of its study will take."""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace

from prl.advice.problem import Problem
from prl.advice.workload import Workload, measure, steps_block
from prl.errors import Error
from prl.measuring.clock import Budget, OutOfTime
from prl.options import given
from prl.records import Record
from prl.study.machine.build import Build
from prl.study.planning.runner_check import EVALUATION_EPISODES, Refused, ask_runner
from prl.study.problem.short_budget import SlowProblem
from prl.study.problem.study_text import Options, options_of, words_of
from prl.study.run_traits import are_uneven

_LONG_EPISODE_STEPS = 1000
_MOST_ADDED_ENVIRONMENTS = 16
# A serial round of blocking steps may take this share of the probe's budget, which leaves time to rank the modes.
_SHARE_OF_A_ROUND = 0.01
# These algorithm names imply a parallel mode, which the study varies.
_SHORTHANDS = ("a3c", "impala", "ape-x", "apex", "ape_x")


@dataclass(frozen=True)
class Probe:
    options: Options  # the options of every run, without a length
    workload: Workload
    rounds: int  # the length of the user's training
    length_is_given: bool
    episode_seconds: float | None  # per evaluation episode; None if evaluation failed or took too long
    notes: list[str]
    profile_seconds: float = 0.0  # of a launch that loads the environment and takes a few steps
    # The groups of the study that is extended, by name. A run is reused only if its options stay the same.
    earlier: dict[str, Options] = field(default_factory=dict)
    whole_profile: Record | None = None  # that of the user's own rounds, if the workload has shorter ones

    @property
    def for_trainings(self) -> Probe:
        """The probe with rounds of the user's own length."""
        if self.whole_profile is None:
            return self
        factor = self.whole_profile["configuration"]["steps_per_round"] / self.workload.steps
        workload = replace(
            self.workload,
            profile=self.whole_profile,
            steps=factor * self.workload.steps,
            collect_seconds=factor * self.workload.collect_seconds,
            learn_seconds=factor * self.workload.learn_seconds,
            updates=factor * self.workload.updates,
            # The start-up includes a warm-up round.
            start_up_seconds=self.workload.start_up_seconds + (factor - 1) * self.workload.seconds,
        )
        return replace(self, workload=workload, whole_profile=None)

    def earlier_group(self, name: str) -> Options:
        return self.earlier.get(name, {"options": {}, "cells": {}, "replicates": 1})

    @property
    def configuration(self) -> Record:
        return dict(self.workload.profile["configuration"])

    @property
    def has_uneven_steps(self) -> bool:
        return are_uneven(self.workload.profile.get("step_seconds"))

    @property
    def steady_options(self) -> Options:
        """The options with which the first timed round is like any later one."""
        options = options_of(self.workload.steady.split())
        if "learning-starts" in options:
            # The warm-up fills the replay buffer. Updates during all of it could take far longer than the timing.
            filling = int(options["warmup-rounds"]) - 1
            options["learning-starts"] = filling * self.configuration["steps_per_round"]
            options["warmup-rounds"] = filling + 2
        if self.whole_profile is not None:
            options["steps-per-round"] = self.configuration["steps_per_round"]
        return options


def _with_shorter_rounds(profile: Record, seconds: float) -> Record | None:
    """The profile with its rounds halved until their blocking steps fit into `seconds`, or None if they stay.

    Only rounds of several minibatches are halved, since their learning then shrinks about in proportion.
    """
    configuration = profile["configuration"]
    settings = configuration["hyperparameters"]
    if "minibatch" not in settings or not steps_block(profile):
        return None
    unit = math.lcm(settings["minibatch"], configuration["environments"])
    steps = configuration["steps_per_round"]
    while steps * profile["step_seconds"]["mean"] > seconds and steps % (2 * unit) == 0:
        steps //= 2
    if steps == configuration["steps_per_round"]:
        return None
    return profile | {"configuration": configuration | {"steps_per_round": steps}}


def _in_plain_terms(options: Options, configuration: Record) -> Options:
    """Replaces the options that would contradict a group's sizes or a cell's mode."""
    plain = dict(options)
    if plain.get("algorithm", "").lower() in _SHORTHANDS:
        plain |= {"algorithm": configuration["algorithm"], "preset": configuration["preset"]}
    settings = configuration["hyperparameters"]
    sizes = {"n-envs", "train-freq"} if "n_step" in settings else {"n-envs", "train-freq", "n-steps"}
    if sizes & plain.keys():
        plain = {key: value for key, value in plain.items() if key not in sizes}
        plain["envs"] = configuration["environments"]
        if "episodes" not in settings:
            plain["steps-per-round"] = configuration["steps_per_round"]
    if "minibatch" in settings and plain.pop("batch-size", None):
        plain["minibatch"] = settings["minibatch"]
    return plain


def _episode_seconds(record: Record, workload: Workload) -> float:
    """The seconds of an evaluation episode. The timed evaluation includes start-up, so it is only an upper bound."""
    counts = record["counts"]
    length = counts["environment_steps"] / counts["episodes"] if counts["episodes"] else _LONG_EPISODE_STEPS
    by_length = length * workload.collect_seconds / workload.steps
    return float(min(by_length, record["seconds"]["evaluate"] / EVALUATION_EPISODES))


def _profile(build: Build, options: Options, seconds: float) -> tuple[Record, float]:
    """The runner's profile, and the seconds that it took. Raises Refused and SlowProblem."""
    watch = Budget(seconds)
    try:
        return ask_runner(build, words_of(options), seconds, ""), watch.used()
    except OutOfTime:
        raise SlowProblem({}, watch.used()) from None


def probe(build: Build, options: Options, cores: int, budget: Budget, spare_seconds: float = 0.0) -> Probe:
    """Times a few serial rounds and an evaluation. Raises ValueError for refused options, and SlowProblem.

    A profile may overrun the budget by `spare_seconds`, since only a finished one tells what takes the time.
    """
    notes = []
    named = given(words_of(options))
    profile, profile_seconds = _profile(build, options, budget.left() + spare_seconds)
    if profile["configuration"]["environments"] == 1 and not named.keys() & {"--envs", "--n-envs"}:
        environments = max(2, min(cores, _MOST_ADDED_ENVIRONMENTS))
        options = options | {"n-envs": environments}
        if budget.left() < profile_seconds:
            raise SlowProblem(profile, profile_seconds)
        profile, profile_seconds = _profile(build, options, budget.left() + spare_seconds)
        notes.append(f"Workers cannot share the preset's single environment, so the study uses {environments}.")
    options = _in_plain_terms(options, profile["configuration"])
    options = {key: value for key, value in options.items() if key not in ("steps", "rounds")}
    timed_options = dict(options)
    shorter = None
    if "steps-per-round" not in options:
        shorter = _with_shorter_rounds(profile, _SHARE_OF_A_ROUND * budget.seconds)
    if shorter:
        whole_steps = profile["configuration"]["steps_per_round"]
        timed_options["steps-per-round"] = shorter["configuration"]["steps_per_round"]
        notes.append(
            f"Because the steps are slow, the timings have rounds of {timed_options['steps-per-round']:,} steps. "
            f"To time whole rounds, add --steps-per-round {whole_steps}."
        )
    problem = Problem(build.program, tuple(words_of(timed_options)))
    before = budget.used()
    try:
        workload = measure(problem, budget, shorter or profile)
    except Error as error:
        raise Refused(error) from None
    except OutOfTime:
        raise SlowProblem(profile, profile_seconds, budget.used() - before) from None
    episode_seconds = None
    try:
        record = problem.launch(f"--rounds 1 --evaluate-every 0 --final-episodes {EVALUATION_EPISODES}", budget.left())
        episode_seconds = _episode_seconds(record, workload)
    except Error as error:
        notes.append(f"Whole trainings are left out, because an evaluation failed: {error}.")
    except OutOfTime:
        notes.append("Whole trainings are left out, because an evaluation takes too long for the budget.")
    length_is_given = bool(named.keys() & {"--steps", "--rounds"})
    probed = Probe(options, workload, profile["rounds"], length_is_given, episode_seconds, notes, profile_seconds)
    return replace(probed, whole_profile=profile) if shorter else probed
