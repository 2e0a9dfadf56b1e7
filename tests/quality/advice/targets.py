"""Seconds to a held target with the advised command, and with the rule of thumb.

Criterion. The advice gets 60 s. Then both train on five seeds that it did not see, in turns, for at most 30 s each,
with the same evaluations. The figure is the rule's expected running time over the advice's, start-up included. A side
that never holds the target counts as if its last seed had. The goal is a geometric mean of 2, and no workload below
0.9.
"""

from __future__ import annotations

import statistics
from dataclasses import dataclass, replace
from pathlib import Path

from benchmarks.regress.revisions import tree_commit
from prl.advice.candidates import Batches, Candidate
from prl.advice.findings import advise
from prl.advice.learning import Curve, Trainer
from prl.advice.problem import Problem
from prl.advice.question import Question, finite
from prl.advice.workload import Workload
from prl.measuring.series import in_turns
from prl.modes import Mode
from prl.records import Record
from prl.study.machine.build import describe_build
from tests.quality.advice.rule_of_thumb import rule_of_thumb

OUTSIDE = "--env py:tests.quality.advice.environments"
# Each target is one that the rule of thumb holds with seed 1.
WORKLOADS = (
    ("--env Acrobot-v1 --preset cleanrl --steps 200k", -100),
    ("--env InvertedPendulum-v5 --preset cleanrl", 900),
    ("--env Pendulum-v1 --preset fast --step-cost busy:50us --steps 200k", -250),
    ("--algorithm a2c --env CartPole-v1 --preset stable --step-cost wait:500us --steps 200k", 475),
    ("--algorithm dqn --env CartPole-v1 --preset stable", 475),
    ("--algorithm sac --env Pendulum-v1 --preset fast --step-cost wait:2ms --steps 20k", -250),
    ("--algorithm trpo --env Acrobot-v1 --preset zoo --step-cost wait:500us", -100),
    (f"{OUTSIDE}:remote --env-arg name=CartPole-v1 --env-arg seconds=0.001 --preset sb3-defaults --steps 40k", 200),
    (f"{OUTSIDE}:minigrid --preset cleanrl --steps 60k", 0.9),
    (f"{OUTSIDE}:minatar --preset fast --steps 200k", 3),
    (f"{OUTSIDE}:dm_control --preset fast --max-episode-steps 200 --steps 60k", 120),
    ("--env gym:popgym:popgym-HigherLowerEasy-v0 --preset sb3-defaults --steps 60k", 0.4),
    ("--env gym:Acrobot-v1 --preset cleanrl --steps 200k", -100),
)
_BUDGET_SECONDS = 60
_SEEDS = range(2001, 2006)
_LIMIT_SECONDS = 30
_EPISODES = 10


@dataclass(frozen=True)
class _Advised(Candidate):
    """A candidate whose options are taken as text from the findings."""

    options: str = ""

    @property
    def mode(self) -> Mode:
        return Mode(self.options, self.options)


def _side(one: Candidate, curves: list[Curve], target: float) -> Record:
    held = sum(curve.level >= target for curve in curves)
    return {
        "options": one.mode.options,
        "held": held,
        "expected_seconds": sum(curve.spent(target) for curve in curves) / max(1, held),
        "seconds": [finite(round(curve.start_up_seconds + curve.held_from(target), 3)) for curve in curves],
        "steps": [finite(curve.held_from(target, "steps")) for curve in curves],
    }


def judge(index: int, program: Path, python: str) -> Record:
    options, target = WORKLOADS[index]
    problem = Problem(
        program, (*options.split(), *["--python", python] * (":" in options.split("--env ")[1].split()[0]))
    )
    found = advise(Question(problem, _BUDGET_SECONDS, target))
    workload, search = Workload(**found["workload"]), found["search"] or {}
    row = (
        search.get("best") or search.get("start") or found["start"] or found["advised"] or found["this_machine"]["best"]
    )
    advised: Candidate = _Advised(workers=row["workers"], options=row["options"])
    if steps := row["keywords"].get("steps_per_round"):
        advised = replace(advised, batches=Batches(0, int(steps), 0))
    usual = rule_of_thumb(workload)
    # The same command needs no second timing, whose noise would be all of the figure.
    advised = usual if advised.mode.options == usual.mode.options else advised
    workload.profile["configuration"]["evaluation"]["episodes"] = _EPISODES
    trainer = Trainer(Problem(program, (*problem.words, f"--evaluation-episodes={_EPISODES}")), workload, target)
    curves = in_turns((advised, usual), len(_SEEDS), lambda one, at: trainer.curve(one, _SEEDS[at], _LIMIT_SECONDS))
    advice, rule = (_side(one, curves[one], target) for one in (advised, usual))
    return {
        "workload": options,
        "commit": tree_commit(),
        "program_commit": describe_build(program).build["commit"],
        "seeds": list(_SEEDS),
        "disturbed_by": found["disturbed_by"],
        "target": target,
        "compared_at": search.get("return"),
        "settings_tried": len(search.get("tried", ())),
        "confirmation": {key: value for key, value in search.get("confirmation", {}).items() if key != "own"},
        "advice": advice,
        "rule_of_thumb": rule,
        "figure": rule["expected_seconds"] / advice["expected_seconds"],
    }


def summary(rows: list[Record]) -> str:
    figures = [row["figure"] for row in rows]
    mean = statistics.geometric_mean(figures)
    return f"times sooner than the rule of thumb: geometric mean {mean:.2f}, least {min(figures):.2f}, n = {len(rows)}"
