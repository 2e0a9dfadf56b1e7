"""The findings that change learning: other schedules, more environments, and the soonest way to a target."""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence

from prl.advice import learning
from prl.advice.batches import Space
from prl.advice.candidates import Candidate
from prl.advice.question import Question, estimate, finite, named
from prl.advice.race import Race, by_promise
from prl.advice.search import Search
from prl.advice.workload import Workload, launch_seconds
from prl.modes import ASYNCHRONOUS, FEWEST_LAUNCHES, PIPELINED
from prl.records import Record

# Parts of the budget by which each stage ends, when there is a target.
EXACT_SHARE, _INEXACT_SHARE, _SEARCH_SHARE = 0.17, 0.23, 0.94


def _race_at_equal_steps(exact: Race, workload: Workload, space: Space, modes: Sequence[Candidate]) -> Race:
    """Rounds differ in size here, so a launch's length is given in steps."""
    steps = math.ceil(launch_seconds(exact.budget) * space.steps_per_second(modes[0]))
    race = Race(exact.problem.without_length(), f"{workload.steady} --steps {steps}", exact.budget)
    for _ in range(FEWEST_LAUNCHES):
        if not race.run_pass(modes, 1.0):
            break
    return race


def _more_environments(
    question: Question, workload: Workload, space: Space, exact: Race, leader: Candidate
) -> list[Record]:
    modes = [space.fastest(more) for factor in (4, 16) if (more := space.scaled(space.own, (factor, 1, 1)))]
    race = Race(exact.problem, "", exact.budget)
    if modes and leader in exact.speeds:
        exact.budget.say("timing more environments")
        race = _race_at_equal_steps(exact, workload, space, [leader, *modes])
    return [
        {
            **named(question, one),
            "environments": (one.batches or space.own).environments,
            "speed_over_advised": estimate(race.ratio(one, leader)) if one in race.speeds else None,
            "predicted_speed_over_advised": space.gain(one) / space.gain(leader),
        }
        for one in modes
        if one not in race.failures
    ]


def _to_target(result: learning.Learned) -> Record:
    seeds = {"seeds": len(result.seconds), "held": result.held, "cut": result.cut, "failure": result.failure}
    return {**seeds, "median_seconds": finite(result.median)}


def _setting(question: Question, search: Search, one: Candidate, level: float) -> Record:
    curves = search.curves[one]
    seconds = [curve.start_up_seconds + curve.held_from(level) for curve in curves]
    cut = [curve.spent(level) for curve in curves if curve.cut and curve.level < level]
    return {
        **named(question, one),
        **_to_target(learning.Learned(seconds, len(cut), search.failures.get(one, ""))),
        "cut_after_seconds": min(cut, default=None),
        "expected_seconds": finite(learning.expected_seconds(curves, level)),
        "median_steps": finite(statistics.median(curve.held_from(level, "steps") for curve in curves)),
    }


def _soonest(question: Question, workload: Workload, search: Search, exact: Race) -> Record:
    survivors = search.halve()
    level = search.compared_return(survivors)
    found: Record = {"varied": [name for name, free in search.space.free.items() if free], "return": level}
    order = [*survivors, *search.ranked([one for one in search.curves if one not in survivors])]
    rows = {one: _setting(question, search, one, search.trainer.target if level is None else level) for one in order}
    found |= {"own": rows.get(search.own), "tried": list(rows.values()), "best": None}
    if level is None:
        guess = search.space.first_guess(search.own)
        gain = search.space.gain(guess) / search.space.gain(search.own)
        return {**found, "predicted": {**named(question, guess), "speed": gain} if guess != search.own else None}
    best = survivors[0]
    found["best"] = rows[best]
    if best.exact and best.batches:
        # Exact modes share a learning curve, so a few rounds of each say which gets along it soonest.
        modes = [one for one in search.space.modes(best.batches) if one.exact and one.place != "mpi"]
        kinds = {(one.form, one.learners, one.by_network): one for one in reversed(modes)}
        rivals = [one for one in modes if one in kinds.values() and one != best][:2]
        race = _race_at_equal_steps(exact, workload, search.space, [best, *rivals])
        if len(race.speeds.get(best, ())) == FEWEST_LAUNCHES:
            faster = race.leader()
            if (ratio := race.ratio(faster, best)).value > 1.1:
                found["best"] = {**rows[best], **named(question, faster), "learned_in": rows[best]["mode"]}
                found["best"]["speed_over_learned"] = estimate(ratio)
    return found


def changing_learning(
    question: Question, workload: Workload, modes: Sequence[Candidate], exact: Race, decided: bool
) -> Record:
    """Where the race has not `decided`, the model's choice takes the winner's place."""
    space, ranked = Space(workload, question.problem.names(), tuple(question.workers)), by_promise(workload, modes)
    leader, others, race = space.fastest(space.own), [], exact
    if decided:
        leader = exact.leader()
        others = [one for form in (PIPELINED, ASYNCHRONOUS) for one in [one for one in ranked if one.form == form][:1]]
        race = learning.race_inexact(exact, others, 0.85 if question.target is None else _INEXACT_SHARE)
        exact.failures |= race.failures
    rows = {
        one: {
            **named(question, one),
            "speed_over_advised": estimate(race.ratio(one, leader)) if one in race.speeds else None,
        }
        for one in others
        if one not in race.failures
    }
    found: Record = {"changing_learning": list(rows.values())}
    # A run that the budget cuts short still needs its evaluations.
    reachable = space.steps_per_second(space.first_guess(leader)) * 0.2 * exact.budget.seconds
    if question.target is None or (not decided and reachable < learning.IN_A_ROW * space.own.steps):
        return {**found, "more_environments": _more_environments(question, workload, space, exact, leader)}
    trainer = learning.Trainer(question.problem, workload, question.target, reachable)
    search = Search(trainer, space, leader, exact.budget, _SEARCH_SHARE)
    search.explore(list(rows))
    found["search"] = _soonest(question, workload, search, exact)
    for one in (leader, *rows):
        result = trainer.learned(search.curves.get(one, []), search.failures.get(one, ""))
        rows.setdefault(one, {})["to_target"] = _to_target(result)
    steps = [curve.held_from(question.target, "steps") for curve in search.curves.get(leader, [])]
    found["steps_to_target"] = finite(statistics.median(steps or [math.inf]))
    return {**found, "advised_to_target": rows[leader]["to_target"]}
