"""The findings that change learning: other schedules, more environments, and the soonest way to a target."""

from __future__ import annotations

import math
import statistics
from collections.abc import Sequence
from dataclasses import replace

from prl.advice import learning
from prl.advice.batches import Space
from prl.advice.candidates import Candidate
from prl.advice.confirmation import confirm
from prl.advice.question import Question, estimate, finite, named
from prl.advice.race import Race, by_promise
from prl.advice.search import Search
from prl.advice.workload import Workload, launch_seconds
from prl.measuring.decisions import Side
from prl.modes import ASYNCHRONOUS, FEWEST_LAUNCHES, PIPELINED
from prl.records import Record

# The shares of the budget at which each stage ends, when there is a target. Fresh seeds get the rest.
EXACT_SHARE, _INEXACT_SHARE, _SEARCH_SHARE = 0.17, 0.21, 0.6
SHARING_SHARE = 0.25  # only for Python environments, whose inexact modes have no race before the search
_WITHOUT_WINNER_SHARE = 0.94  # the share of a search that has nothing to confirm yet
_PAIRS_TO_TELL = 6


def _race_at_equal_steps(exact: Race, workload: Workload, space: Space, modes: Sequence[Candidate]) -> Race:
    """Races modes whose rounds differ in size, by giving every launch the same number of steps."""
    steps = math.ceil(launch_seconds(exact.budget) * space.steps_per_second(modes[0]))
    race = Race(exact.problem.without_length(), f"{workload.steady} --steps {steps}", exact.budget)
    # Modes whose two rounds would not fit are left out, since such a launch would use up the other modes' time.
    seconds = exact.budget.left() / len(modes)
    fitting = [mode for mode in modes if 2 * (mode.batches or space.own).steps < seconds * space.steps_per_second(mode)]
    if modes[0] in fitting:
        race.time_all(fitting, 1.0)
    return race


def _speed_over(race: Race, mode: Candidate, leader: Candidate) -> Record | None:
    return estimate(race.ratio(mode, leader)) if race.speeds.keys() - race.disturbed >= {mode, leader} else None


def _more_environments(
    question: Question, workload: Workload, space: Space, exact: Race, leader: Candidate
) -> list[Record]:
    modes = [space.fastest(more) for factor in (4, 16) if (more := space.by_rule(factor))]
    race = Race(exact.problem, "", exact.budget)
    if modes and leader in exact.speeds:
        exact.budget.say("timing more environments")
        race = _race_at_equal_steps(exact, workload, space, [leader, *modes])
        exact.failures |= race.failures
    return [
        {
            **named(question, one),
            "environments": (one.batches or space.own).environments,
            "speed_over_advised": _speed_over(race, one, leader),
            "predicted_speed_over_advised": space.gain(one) / space.gain(leader),
            "predicted_steps": space.predicted_steps(one),
        }
        for one in modes
        if one not in race.failures
    ]


def _predicted(question: Question, space: Space, guess: Candidate, leader: Candidate) -> Record:
    speed = space.gain(guess) / space.gain(leader)
    return {**named(question, guess), "speed": speed, "predicted_steps": space.predicted_steps(guess)}


def _to_target(result: learning.Learned) -> Record:
    seeds = {"seeds": len(result.seconds), "held": result.held, "cut": result.cut, "failure": result.failure}
    return {**seeds, "median_seconds": finite(result.median)}


def _setting(
    question: Question, search: Search, one: Candidate, level: float, curves: Sequence[learning.Curve]
) -> Record:
    seconds = [curve.start_up_seconds + curve.held_from(level) for curve in curves]
    cut = [curve.spent(level) for curve in curves if curve.cut and curve.level < level]
    return {
        **named(question, one),
        **_to_target(learning.Learned(seconds, len(cut), search.failures.get(one, ""))),
        "cut_after_seconds": min(cut, default=None),
        "expected_seconds": finite(learning.expected_seconds(curves, level)),
        "median_steps": finite(statistics.median([curve.held_from(level, "steps") for curve in curves] or [math.inf])),
    }


def _on_fresh_seeds(question: Question, search: Search, winner: Candidate, default: Candidate, level: float) -> Record:
    """Tests the winner against the default on fresh seeds, or against the user's batches if it is the default."""
    rival = search.own if winner == default else default
    run_seconds = statistics.fmean(curve.wall_seconds for curve in search.curves[winner])
    fresh = confirm(replace(search.trainer, target=level), winner, rival, run_seconds, search.budget)
    search.failures.update(fresh.failures)
    curves = {winner: fresh.winner, rival: fresh.own}

    def row(setting: Candidate) -> Record:
        return _setting(question, search, setting, level, curves.get(setting, []))

    pairs = [a.wall_seconds + b.wall_seconds for a, b in zip(fresh.winner, fresh.own, strict=True)]
    wins = fresh.side is Side.ABOVE
    budget_to_tell = None
    if fresh.side is Side.UNDECIDED and winner not in search.failures:
        needed = fresh.seconds_to_tell(statistics.fmean(pairs or [3 * run_seconds])) / (1 - _SEARCH_SHARE)
        budget_to_tell = max(needed, 1.5 * search.budget.seconds)
        looks_later = len(pairs) >= FEWEST_LAUNCHES and fresh.sooner.value <= 1
        wins = winner == default and not looks_later
    preferred = [winner, rival] if wins else [rival]
    best = next((setting for setting in preferred if setting not in search.failures), search.own)
    return {
        "best": _setting(question, search, best, level, curves.get(best) or search.curves.get(best, [])),
        "confirmation": {
            "winner": row(winner),
            "own": row(search.own),
            "start": row(rival) if rival != search.own else None,
            "times_as_soon": estimate(fresh.sooner) if pairs else None,
            "outcome": Side.UNDECIDED.value if winner in search.failures else fresh.side.value,
            "budget_to_tell_seconds": budget_to_tell,
        },
    }


def _soonest(question: Question, search: Search) -> Record:
    if search.compared_return(list(search.curves)) is None:
        search.share = _WITHOUT_WINNER_SHARE
    survivors = search.halve()
    level = search.compared_return(survivors)
    found: Record = {"varied": [name for name, free in search.space.free.items() if free], "return": level}
    order = [*survivors, *search.ranked([one for one in search.curves if one not in survivors])]
    shown = search.trainer.target if level is None else level
    rows = {one: _setting(question, search, one, shown, search.curves[one]) for one in order}
    found |= {"own": rows.get(search.own), "tried": list(rows.values()), "best": None}
    guess = search.space.first_guess(search.own)
    predicted = _predicted(question, search.space, guess, search.own)
    default = search.default(level)
    found["start"] = predicted if default != search.own else None
    if level is None:
        if any(curve.cut for curves in search.curves.values() for curve in curves):
            steps = search.trainer.workload.profile["configuration"]["steps"]
            pair_seconds = sum(steps / search.space.steps_per_second(one) for one in (guess, search.own))
            needed = _PAIRS_TO_TELL * pair_seconds / (1 - _SEARCH_SHARE)
            found["budget_to_tell_seconds"] = max(needed, 2 * search.budget.seconds)
        return {**found, "predicted": predicted if guess != search.own and guess not in search.failures else None}
    winner = survivors[0]
    if winner == search.own or winner in search.failures:
        winner = default
    if winner == search.own:
        return {**found, "best": _setting(question, search, winner, level, search.curves.get(winner, []))}
    return found | _on_fresh_seeds(question, search, winner, default, level)


def changing_learning(
    question: Question, workload: Workload, modes: Sequence[Candidate], exact: Race, decided: bool
) -> Record:
    """The findings on settings that change learning. Unless the race has `decided`, the model picks the leader."""
    space, ranked = Space(workload, question.problem.names(), tuple(question.workers)), by_promise(workload, modes)
    leader, others, race = space.fastest(space.own), [], exact
    if decided:
        leader = exact.leader()
        others = [one for form in (PIPELINED, ASYNCHRONOUS) for one in [one for one in ranked if one.form == form][:1]]
        # The search trains these modes anyway, and each launch of Python code starts interpreters.
        if question.target is None or not (workload.in_python or workload.has_module):
            race = learning.race_inexact(exact, others, 0.85 if question.target is None else _INEXACT_SHARE)
            exact.failures |= race.failures
            leader = exact.leader()
    rows = {
        one: {
            **named(question, one),
            "speed_over_advised": _speed_over(race, one, leader),
        }
        for one in others
        if one not in race.failures
    }
    found: Record = {"changing_learning": list(rows.values())}
    guess = space.first_guess(leader)
    # A run that the budget cuts short still needs its evaluations.
    reachable = space.steps_per_second(guess) * 0.2 * exact.budget.seconds
    if question.target is None or (not decided and reachable < learning.IN_A_ROW * space.own.steps):
        if question.target is not None and guess != leader:
            found["start"] = _predicted(question, space, guess, leader)
        return {**found, "more_environments": _more_environments(question, workload, space, exact, leader)}
    trainer = learning.Trainer(question.problem, workload, question.target, reachable)
    search = Search(trainer, space, leader, exact.budget, _SEARCH_SHARE)
    search.explore(list(rows))
    found["search"] = _soonest(question, search)
    for one in (leader, *rows):
        result = trainer.learned(search.curves.get(one, []), search.failures.get(one, ""))
        rows.setdefault(one, {})["to_target"] = _to_target(result)
    steps = [curve.held_from(question.target, "steps") for curve in search.curves.get(leader, [])]
    found["steps_to_target"] = finite(statistics.median(steps or [math.inf]))
    return {**found, "advised_to_target": rows[leader]["to_target"]}
