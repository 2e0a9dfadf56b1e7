"""Launches the most promising modes in turns, drops those that fall behind, and times the winner on fresh pairs."""

from __future__ import annotations

import statistics
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import accumulate, zip_longest

from prl.advice.candidates import SERIAL, Candidate
from prl.advice.model import Machine, round_seconds, speedup
from prl.advice.problem import Budget, OutOfTime, Problem
from prl.advice.workload import SERIAL_SHARE, Workload, launch_seconds
from prl.errors import Error
from prl.measuring.series import Series, Speedup, spread
from prl.modes import FEWEST_LAUNCHES, times_as_fast
from prl.records import Record
from prl.statistics import Estimate

_MOST_CONTENDERS = 6
_MOST_PASSES = 15
_KEPT_AFTER_PASS = {3: 4, 5: 3, 8: 2}
_CHOOSING = 0.6  # of the race's time, once every mode has had three launches
_BEHIND = 0.8  # of the leader's speed


@dataclass
class Race:
    """Pass k of one mode is a pair with pass k of any other."""

    problem: Problem
    options: str  # the length of a launch
    budget: Budget
    speeds: dict[Candidate, list[float]] = field(default_factory=dict)
    configurations: dict[Candidate, Record] = field(default_factory=dict)
    failures: dict[Candidate, str] = field(default_factory=dict)
    digests: dict[Candidate, list[str]] = field(default_factory=dict)
    _seconds: dict[Candidate, float] = field(default_factory=dict)
    _winner: Candidate | None = None
    _fresh: Estimate | None = None  # its speedup in the pairs that followed the choice

    def _take(self, one: Candidate, _: int) -> float | None:
        before = self.budget.used()
        try:
            record = self.problem.launch(f"{self.options} {one.mode.options}", self.budget.left())
        except Error as error:
            if one == SERIAL:
                raise
            self.failures[one] = str(error)
            return None
        self.configurations[one], self._seconds[one] = record["configuration"], self.budget.used() - before
        self.digests.setdefault(one, []).append(record["parameters_digest"])
        return float(record["steps_per_second"])

    def run_pass(self, modes: Sequence[Candidate], share: float) -> bool:
        """False if it does not fit into that share of the budget."""
        modes = [one for one in modes if one not in self.failures]
        if not modes or sum(self._seconds.get(one, 0.0) for one in modes) > self.budget.left(share):
            return False
        series = Series(self._take, passes=max(len(self.speeds.get(one, ())) for one in modes))
        try:
            series.run_pass(modes)
        except OutOfTime:
            # Part of a first pass is better than none.
            if not self.speeds and SERIAL in series.by_pass:
                self.speeds = series.samples
            return False
        for one, speeds in series.samples.items():
            self.speeds.setdefault(one, []).extend(speeds)
        return True

    def ratio(self, one: Candidate, other: Candidate) -> Estimate:
        """The winner's speedup is that of its fresh pairs. Other intervals hold for all raced modes at once."""
        if self._fresh and (one, other) == (self._winner, SERIAL):
            return self._fresh
        passes = min(len(self.speeds[one]), len(self.speeds[other]))
        return times_as_fast(self.speeds[one][:passes], self.speeds[other][:passes], len(self.speeds))

    def time_the_winner(self, share: float) -> None:
        """Ends the choice. The best of several modes was lucky in the passes that chose it."""
        winner = self._winner = self.leader()
        seconds = self.budget.left(share) - self._seconds[SERIAL] - self._seconds[winner]
        series = Series(self._take, {SERIAL: 0, winner: 0}, [Speedup([winner], [SERIAL], float, 1)], seconds)
        with suppress(OutOfTime):
            list(spread(series))
        if len(speeds := series.paired(winner, SERIAL)) >= FEWEST_LAUNCHES:
            self._fresh = times_as_fast(speeds, series.paired(SERIAL, winner), 1)

    def score(self, one: Candidate) -> float:
        """Twice the workers must gain 2 %, which noise alone could give."""
        # Paired with the mode that was in most passes, so that the machine's drift cancels.
        steady = max(self.speeds, key=lambda other: len(self.speeds[other]))
        return float(statistics.median(self.speeds[steady]) * self.ratio(one, steady).value / one.workers**0.03)

    def leader(self) -> Candidate:
        """Of the modes that were never dropped."""
        passes = max(map(len, self.speeds.values()))
        finished = (one for one, speeds in self.speeds.items() if len(speeds) == passes)
        return self._winner or max(finished, key=self.score)


def by_promise(workload: Workload, modes: Sequence[Candidate]) -> list[Candidate]:
    return sorted(modes, key=lambda one: -speedup(workload, one, Machine(workload.cores)))


def length_of_launch(workload: Workload, best: Candidate, budget: Budget) -> str:
    """Long enough to time the fastest mode, unless the serial run would then take too long."""
    rounds = launch_seconds(budget) / workload.seconds * min(3.0, speedup(workload, best, Machine(workload.cores)))
    return f"{workload.steady} --rounds {min(4000, max(1, round(rounds)))}"


def _first_of_each(modes: Sequence[Candidate], key: Callable[[Candidate], object]) -> list[Candidate]:
    first: dict[object, Candidate] = {}
    for one in modes:
        first.setdefault(key(one), one)
    return list(first.values())


def contenders(workload: Workload, modes: Sequence[Candidate]) -> list[Candidate]:
    """The model errs in the kind of learner, the worker count and the place, so the first few differ in each."""
    ranked, machine = by_promise(workload, [one for one in modes if one != SERIAL]), Machine(workload.cores)
    near = [one for one in ranked if speedup(workload, one, machine) > 0.6 * speedup(workload, ranked[0], machine)]
    kinds = _first_of_each(near, lambda one: (one.form, one.learners, one.by_network))
    counts = _first_of_each(near, lambda one: one.workers)[1:]
    elsewhere = [one for one in near if one.place not in ("serial", near[0].place)]
    places = _first_of_each(elsewhere, lambda one: (one.form, one.learners, one.by_network))
    in_turns = (one for turn in zip_longest(counts, places, kinds[2:]) for one in turn if one)
    return list(dict.fromkeys([*kinds[:2], *in_turns, *ranked]))


def survivors(race: Race, running: Sequence[Candidate], passes: int) -> list[Candidate]:
    """Successive halving: the launches go to the modes that are hardest to tell apart."""
    # A launch is only ever disturbed towards slow, so a mode's best one decides whether it has fallen behind.
    line = max(statistics.median(race.speeds[one]) for one in running) * (_BEHIND if passes > 1 else 0.6)
    close = sorted((one for one in running if max(race.speeds[one]) >= line), key=race.score, reverse=True)
    kept = close[: _KEPT_AFTER_PASS.get(passes)]
    return [one for one in running if one in kept or (one == SERIAL and passes < FEWEST_LAUNCHES)]


def _least_launch_seconds(workload: Workload, one: Candidate, counted: float = 0.0) -> float:
    """Every worker starts up, and they share the cores. A launch has at least one counted round."""
    start_up = workload.start_up_seconds * max(1, one.workers / workload.cores)
    return start_up + max(counted, round_seconds(workload, one, Machine(workload.cores)))


def confirming_seconds(workload: Workload, modes: Sequence[Candidate], share: float) -> float:
    """A predicted budget for three passes, with a quarter to spare. The race has that share of it."""
    raced = [SERIAL, *contenders(workload, modes)[:_MOST_CONTENDERS]]
    launches = [_least_launch_seconds(workload, one, 1.0) for one in raced]
    if workload.shortened_to is not None:
        # Its start-up has no warm-up round in it.
        warm_ups = (round_seconds(workload, one, Machine(workload.cores)) for one in raced)
        launches = [seconds + warm_up for seconds, warm_up in zip(launches, warm_ups, strict=True)]
    return 1.25 * max((launches[0] + FEWEST_LAUNCHES * sum(launches)) / share, 2 * workload.seconds / SERIAL_SHARE)


def race_exact(problem: Problem, workload: Workload, modes: Sequence[Candidate], budget: Budget, share: float) -> Race:
    waiting = contenders(workload, modes)
    # A race with a small share of the budget has shorter launches.
    own = Budget(budget.seconds * min(1.0, 2 * share))
    race = Race(problem, length_of_launch(workload, next(iter(waiting), SERIAL), own), budget)
    # The first pass may take half of the time.
    costs = accumulate(
        _least_launch_seconds(workload, one, launch_seconds(own)) for one in [SERIAL, *waiting[:_MOST_CONTENDERS]]
    )
    count = max(2, sum(cost < budget.left(share) / 2 for cost in costs) - 1)
    running, waiting = [SERIAL, *waiting[:count]], waiting[count:]
    budget.say(f"racing {len(running)} of {len(modes)} modes")
    for index in range(_MOST_PASSES):
        if not race.run_pass(running, share if index < FEWEST_LAUNCHES else _CHOOSING * share):
            break
        budget.say(f"pass {index + 1}: {len(running)} modes timed, {race.leader().mode.label} leads")
        if index == 0 and race.failures and waiting:
            race.run_pass(waiting[: len(race.failures)], share)
            running += waiting[: len(race.failures)]
        running = [one for one in running if one in race.speeds and one not in race.failures]
        running = survivors(race, running, index + 1)
        if len(running) == 1 and index + 1 >= FEWEST_LAUNCHES:
            break
    if race.speeds and race.leader() != SERIAL:
        budget.say(f"fresh pairs of {race.leader().mode.label}")
        race.time_the_winner(share)
    return race
