"""Races the vector environments, environment counts and torch threads of another trainer, in the user's interpreter."""

from __future__ import annotations

import math
import statistics
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from itertools import chain

from prl.advice import sharing
from prl.advice import workload as workloads
from prl.advice.batches import Space
from prl.advice.candidates import Batches
from prl.advice.interpreter import Interpreter
from prl.advice.problem import Problem
from prl.advice.question import Question, estimate, named
from prl.advice.race import Race
from prl.advice.timed_problem import TimedProblem
from prl.advice.trials import Trials
from prl.advice.workload import Workload
from prl.env_host import pickled
from prl.errors import Error
from prl.executable import interpreter
from prl.measuring import load_guard
from prl.measuring.clock import Budget, OutOfTime
from prl.modes import FEWEST_LAUNCHES
from prl.options import given, without
from prl.records import Record
from prl.trainers import snippets
from prl.trainers.snippets import Setup

TRAINERS = {"sb3": ("ppo", "a2c", "dqn", "sac"), "gymnasium": ("ppo",)}
_PRESETS = {"sb3": "sb3-defaults", "gymnasium": "cleanrl"}
_MOST_ENVIRONMENTS = 32
_SHARE = 0.88  # the other trainer's share of the budget; the rest is for prl
_KEPT_AFTER_PASS = (3, 4, 3, 3, 2, 2)
_MOST_FRESH_PAIRS = 6


def _busy_threads(setup: Setup) -> int:
    return max(setup.threads, setup.environments if setup.subprocesses else 1)


@dataclass
class Subject(Trials):
    """The other trainer on the problem, and what each pass measured."""

    trainer: str
    problem: Problem
    workload: Workload
    budget: Budget
    python: Interpreter
    needs_subprocesses: bool = False
    description: Record = field(default_factory=dict)
    keywords: dict[str, str] = field(default_factory=dict)
    left_out: list[str] = field(default_factory=list)
    trials: dict[Setup, dict[int, Record]] = field(default_factory=dict)
    failures: dict[Setup, str] = field(default_factory=dict)
    passes: int = 0
    first_fresh_pass: int = 0  # the first pass after the winner was chosen
    disturbed: dict[Setup, tuple[str, ...]] = field(default_factory=dict)  # the programs beside its timings

    def __post_init__(self) -> None:
        """Probes the environment in the user's interpreter. Raises Error and OutOfTime."""
        self.configuration = self.workload.profile["configuration"]
        # The other trainer cannot stagger its resets, so prl beside it does not either.
        self.space = Space(self.workload, self.problem.names() | {"--stagger-resets"})
        imports, made = snippets.factory(self.configuration)
        self.description = self._run("\n".join([*imports, f"env = {made}"]), 0.0)
        if "failure" in self.description:
            raise Error(f"--for {self.trainer}: {self.description['failure']}", 1)
        if self.trainer == "sb3":
            algorithm = self.configuration["algorithm"]
            plain = f"--algorithm {algorithm} --preset sb3-defaults" + " --env CartPole-v1" * (algorithm == "dqn")
            defaults = Problem(self.problem.program, ()).launch(plain, 60, "profile")["configuration"]
            self.keywords, self.left_out = snippets.sb3_keywords(self.configuration, defaults)

    def code(self, setup: Setup, **keywords: str) -> str:
        if self.trainer == "gymnasium":
            return snippets.gymnasium_snippet(self.configuration, self.description["observations"], setup)
        keywords = self.keywords | keywords
        return snippets.sb3_snippet(self.configuration, keywords, self.description["observations"], setup)

    def batches(self) -> list[Batches]:
        """The batches to try: the user's first, then those with more environments."""
        most = _MOST_ENVIRONMENTS if self.space.free["environments"] else 0
        factors = [2**power for power in range(5, 0, -1) if self.space.own.environments * 2**power <= most]
        return [self.space.own, *filter(None, (self.space.scaled(self.space.own, (each, 1, 1)) for each in factors))]

    def setups(self, threads: Sequence[int]) -> list[Setup]:
        return [
            Setup(one.environments, one.steps - one.steps % one.environments, one.minibatch, subprocesses, count)
            for one in self.batches()
            for subprocesses in (False, True)[: one.environments]
            if subprocesses or one.environments == 1 or not self.needs_subprocesses
            for count in threads
        ]

    def _shortened(self, setup: Setup) -> Setup:
        """The set-up with a shorter round. PPO's work is the same for every minibatch, so a few show its steps/s."""
        if self.configuration["algorithm"] != "ppo":
            return setup
        wanted = max(2 * setup.environments, min(256, 0.25 / self.workload.profile["step_seconds"]["mean"]))
        unit = math.lcm(setup.environments, setup.minibatch)
        return replace(setup, steps=min(setup.steps, math.ceil(wanted / unit) * unit))

    def _run(self, code: str, seconds: float) -> Record:
        """Runs `code` in the user's interpreter and times it for `seconds`. Raises OutOfTime."""
        place, _, name = self.configuration["environment"].removeprefix("py:").rpartition(":")
        prelude = f"from {place} import {name}\n" if place == pickled.SOURCE else ""
        job = {"trainer": self.trainer, "code": prelude + code, "seconds": seconds}
        return self.python.run({**job, "settings": self.configuration["hyperparameters"]}, self.budget.left(_SHARE))

    def run_pass(self, setups: Sequence[Setup], seconds: float, shorten: bool = True) -> bool:
        """Times each set-up once. Returns False if the budget ended the pass."""
        steady = {"learning_starts": "0"} if "learning_starts" in self.configuration["hyperparameters"] else {}

        def trial(one: Setup) -> Record:
            timed = self._shortened(one) if shorten else one
            take = partial(self._run, self.code(timed, **steady), seconds)
            seconds_left = partial(self.budget.left, _SHARE)
            timing = load_guard.GUARD.until_quiet(take, _busy_threads(one), seconds_left, awaits_children=False)
            result = timing.result
            if "failure" in result:
                return result
            if timing.disturbed_by:
                if one in self.trials and one not in self.disturbed:
                    raise OutOfTime  # It would spoil the set-up's quiet timings.
                self.disturbed[one] = timing.disturbed_by
            return {**result, "steps_per_second": result["rounds"] * timed.steps / result["seconds"]}

        return self.take_pass(setups, trial)


def _race(subject: Subject, usual: Setup) -> list[Setup]:
    """Races the set-ups. Returns the fastest, then the fastest with the user's batches, as far as those ran."""
    seconds = min(0.5, max(0.05, subject.budget.seconds / 240))
    threads = sorted({1, min(4, usual.threads), usual.threads})

    def run_pass(setups: list[Setup]) -> bool:
        if subject.budget.left(_SHARE) <= 0:
            return False
        subject.budget.say(f"pass {subject.passes + 1}: timing {len(setups)} set-ups of {subject.trainer}")
        return subject.run_pass(setups, seconds)

    def leaders(ranking: list[Setup], count: int = 1) -> list[Setup]:
        with_own_batches = [setup for setup in ranking if setup.environments == usual.environments]
        return ranking[:count] + with_own_batches[:1]

    def keep(ranking: list[Setup]) -> list[Setup]:
        kept = leaders(ranking, _KEPT_AFTER_PASS[subject.passes - 1])
        # Threads change the update, which costs the same whatever steps the environments, so only leaders try them.
        if subject.passes == 1:
            kept += [replace(setup, threads=count) for setup in kept for count in threads]
        return [*kept, usual]

    # In one process more environments never cost steps/s, so there the few largest counts stand for the rest.
    counts = {usual.environments, *sorted(one.environments for one in subject.batches())[-2:]}
    first = [one for one in subject.setups([1]) if one.subprocesses or one.environments in counts]
    finalists = subject.narrow([usual, *first], run_pass, keep, len(_KEPT_AFTER_PASS))
    return subject.confirm(finalists, usual, run_pass, _MOST_FRESH_PAIRS, leaders)


def _row(subject: Subject, one: Setup, usual: Setup) -> Record:
    trials = subject.trials[one].values()
    whole = sum(trial["seconds"] for trial in trials)
    phases = {name: sum(trial[name] for trial in trials) / whole for name in ("environments", "learning")}
    vectors = ("DummyVecEnv", "SubprocVecEnv") if subject.trainer == "sb3" else ("SyncVectorEnv", "AsyncVectorEnv")
    threads = f"{one.threads} torch thread{'s' * (one.threads > 1)}"
    gain = subject.speedup(one, usual)
    steps = subject.configuration["steps"] if subject.problem.names() & {"--steps", "--rounds"} else 100_000
    learn = f"\nmodel.learn({steps:_})" * (subject.trainer == "sb3")
    return {
        **asdict(one),
        "mode": f"{vectors[one.subprocesses]} of {one.environments}, {threads}",
        "steps_per_second": statistics.median(subject.speeds(one, one)),
        "passes": len(trials),
        "disturbed": bool({one, usual} & subject.disturbed.keys()),
        "speedup": gain and estimate(gain),
        "phases": {**phases, "inference": max(0.0, 1 - sum(phases.values()))},
        "code": subject.code(one) + learn,
    }


def _beside(question: Question, subject: Subject, best: Setup) -> Record | None:
    """Times prl with the same batches, in the mode that the model expects to be fastest."""
    batches = next(one for one in subject.batches() if one.environments == best.environments)
    mode, workload = subject.space.fastest(batches), subject.workload
    steps = workloads.launch_seconds(subject.budget) * subject.space.steps_per_second(mode)
    race = Race(question.problem.without_length(), f"{workload.steady} --steps {math.ceil(steps)}", subject.budget)
    subject.budget.say("timing prl on the same problem")
    race.time_all([mode], 1.0)
    speeds = race.speeds.get(mode)
    return (
        {**named(question, mode), "steps_per_second": statistics.median(speeds), "launches": len(speeds)}
        if speeds and not race.disturbed
        else None
    )


@contextmanager
def subject_of(problem: Problem, trainer: str, budget: Budget) -> Iterator[Subject]:
    """Profiles the problem and yields the other trainer, ready to be timed on it. Raises Error and OutOfTime."""
    problem.check()
    own = given(problem.words)
    for name in sorted(own.keys() & {"--step-cost", "--reset-cost", "--initial-policy", "--network"}):
        raise Error(f"{name} works only in prl: leave it out with --for")
    if own.get("--algorithm", "ppo").lower() not in TRAINERS[trainer]:
        raise Error(f"--for {trainer} takes --algorithm {', '.join(TRAINERS[trainer])}")
    environment = own.get("--env", "Pendulum-v1")
    if environment.upper().startswith("ALE/"):
        raise Error("--for needs the game with your own wrappers: give py:FILE:CALLABLE")
    words = ["--env", environment if ":" in environment else f"gym:{environment}", *without(problem.words, "--env")]
    problem = replace(problem, words=(*words, *["--preset", _PRESETS[trainer]] * ("--preset" not in own)))
    workload = workloads.measure_or_shorten(problem, Budget(min(30.0, budget.seconds)), most_seconds=0.25)
    needs_subprocesses = not sharing.seems_harmless(problem, workload, budget)
    with Interpreter(interpreter(own.get("--python", ""))) as python:
        yield Subject(trainer, problem, workload, budget, python, needs_subprocesses)


def advise_for(question: Question, trainer: str) -> Record:
    """Races another trainer's set-ups and returns the findings. Raises Error."""
    budget = Budget(question.seconds)
    problem = TimedProblem(question.problem.program, question.problem.words, budget)
    too_short = Error(f"{budget.seconds:g} s were too few to time {trainer}: give a larger --budget", 1)
    try:
        with subject_of(problem, trainer, budget) as subject:
            usual = subject.setups([subject.workload.cores])[0]
            winners = _race(subject, usual)
    except OutOfTime:
        raise too_short from None
    problem.disturbed_by.extend(chain(*subject.disturbed.values()))
    if not winners:
        raise Error(f"--for {trainer}: {next(iter(subject.failures.values()))}", 1) if subject.failures else too_short
    rows = {one: _row(subject, one, usual) for one in subject.ranked(list(subject.trials))}
    return {
        "schema_version": 1,
        "kind": "trainer advice",
        "trainer": trainer,
        "versions": subject.description["versions"],
        "workload": asdict(subject.workload),
        "usual": rows.get(usual),
        "with_own_batches": rows[winners[1]] if len(winners) > 1 else None,
        "advised": None if rows[winners[0]]["disturbed"] else rows[winners[0]],
        "measured": list(rows.values()),
        "needs_subprocesses": subject.needs_subprocesses,
        "left_out": subject.left_out,
        "not_run": [{**asdict(one), "failure": why} for one, why in subject.failures.items()],
        "budget_too_small": rows[winners[0]]["passes"] < FEWEST_LAUNCHES,
        "prl": _beside(replace(question, problem=subject.problem), subject, winners[0]),
        "disturbed_by": list(dict.fromkeys(problem.disturbed_by)),
        "seconds": budget.used(),
    }
