"""Which of prl's modes enter the race (measuring/race.py), how they are launched, and when they drop out."""

from __future__ import annotations

import statistics
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import accumulate, zip_longest

from prl.advice.candidates import SERIAL, Candidate
from prl.advice.model import has_idle_learners, round_seconds, speedup
from prl.advice.problem import Problem
from prl.advice.workload import SERIAL_SHARE, Workload, launch_seconds
from prl.errors import Error
from prl.measuring import race as measuring
from prl.measuring.clock import Budget, OutOfTime
from prl.measuring.ranking import Standings, rank
from prl.modes import FEWEST_LAUNCHES, times_as_fast
from prl.options import typed
from prl.records import Record
from prl.statistics import Estimate

_MOST_CONTENDERS = 6
_MOST_PASSES = 15
_MOST_FRESH_PAIRS = 200
_KEPT_AFTER_PASS = {3: 4, 5: 3, 8: 2}
_CHOOSING = 0.6  # the share of the race's time for choosing, once every mode has had three launches
_BEHIND = 0.8  # a mode drops out below this share of the leader's speed
_KEPT_FIELDS = (
    "configuration",
    "accounting",
    "oversubscribed",
    "module",
    "simulator",
    "hosts",
    "machine",
    "seconds",
    "steps_per_second",
)


class _RaceOfModes(measuring.Race[Candidate]):
    def handicap(self, mode: Candidate, /) -> float:
        return measuring.handicap_of_workers(mode.workers)


@dataclass
class Race:
    """Launches of `prl train` as the trials of a race."""

    problem: Problem
    options: str  # the options that set the length of a launch
    budget: Budget
    speeds: dict[Candidate, list[float]] = field(default_factory=dict)
    configurations: dict[Candidate, Record] = field(default_factory=dict)
    failures: dict[Candidate, str] = field(default_factory=dict)
    digests: dict[Candidate, list[str]] = field(default_factory=dict)
    records: dict[Candidate, list[Record]] = field(default_factory=dict)  # only the fields that losses need
    disturbed: set[Candidate] = field(default_factory=set)  # the modes whose speeds decide nothing
    _seconds: dict[Candidate, float] = field(default_factory=dict)
    _finalists: list[Candidate] = field(default_factory=list)
    _race: _RaceOfModes = field(default_factory=_RaceOfModes)

    @property
    def _standings(self) -> _RaceOfModes:
        """The underlying race, updated with any speeds and failures that a caller has filled in."""
        self._race.failures = self.failures
        for mode, speeds in self.speeds.items():
            for index in range(len(self._race.trials.get(mode, ())), len(speeds)):
                self._race.trials.setdefault(mode, {})[index] = {"steps_per_second": speeds[index]}
            self._race.passes = max(self._race.passes, len(speeds))
        return self._race

    def _launch(self, mode: Candidate) -> Record:
        before = self.budget.used()
        try:
            record = self.problem.launch(f"{self.options} {mode.mode.options}", self.budget.left())
        except Error as error:
            if mode == SERIAL:
                raise
            return {"failure": str(error)}
        if record.get("disturbed_by"):
            if mode in self.speeds and mode not in self.disturbed:
                raise OutOfTime  # It would spoil the mode's quiet timings.
            self.disturbed.add(mode)
        self._seconds[mode] = self.budget.used() - before - record.get("waited_seconds", 0.0)
        self.configurations[mode] = record["configuration"]
        self.records.setdefault(mode, []).append({key: record.get(key) for key in _KEPT_FIELDS})
        self.digests.setdefault(mode, []).append(record["parameters_digest"])
        self.speeds.setdefault(mode, []).append(record["steps_per_second"])
        return {"steps_per_second": record["steps_per_second"]}

    def run_pass(self, modes: Sequence[Candidate], share: float) -> bool:
        """Launches each mode once. Returns False if the pass does not fit into that share of the budget."""
        modes = [one for one in modes if one not in self.failures]
        if not modes or sum(self._seconds.get(one, 0.0) for one in modes) > self.budget.left(share):
            return False
        return self._standings.take_pass(modes, self._launch)

    def time_all(self, modes: Sequence[Candidate], share: float) -> None:
        """Launches every mode just often enough for an interval. No mode drops out."""
        for _ in range(FEWEST_LAUNCHES):
            if not self.run_pass(modes, share):
                break

    def narrow(self, modes: Sequence[Candidate], reserves: Sequence[Candidate], share: float) -> None:
        """Races the modes down to a few finalists. Reserves replace modes that fail at their first launch."""
        race = self._standings

        def run_pass(running: list[Candidate]) -> bool:
            return self.run_pass(running, share if race.passes < FEWEST_LAUNCHES else _CHOOSING * share)

        def keep(ranking: list[Candidate]) -> list[Candidate]:
            if not ranking:
                return []
            self.budget.say(f"pass {race.passes}: {len(ranking)} modes timed, {ranking[0].name} leads")
            kept = survivors(self, [mode for mode in self.speeds if mode in ranking], race.passes)
            if race.passes == 1:
                kept += reserves[: len(self.failures)]
            return kept

        self._finalists = race.narrow(modes, run_pass, keep, _MOST_PASSES)

    def time_the_winner(self, share: float) -> None:
        """Times the simplest of the tied modes and the one that looks fastest in fresh pairs with the serial run."""

        def pick(ranking: list[Candidate]) -> list[Candidate]:
            standings = self._rank(ranking)
            parallel = [mode for mode in (standings.winner, *standings.tied) if mode and mode != SERIAL]
            return [*parallel[:1], *ranking[:1]]

        if (finalists := self._remaining())[0] != SERIAL:
            self.budget.say(f"fresh pairs of {finalists[0].name}")
            run_pass = partial(self.run_pass, share=share)
            timed = self._standings.confirm(finalists, SERIAL, run_pass, _MOST_FRESH_PAIRS, pick)
            self._finalists = [*finalists, *timed]

    def ratio(self, one: Candidate, other: Candidate) -> Estimate:
        """The speedup of one mode over another, from fresh pairs if any. Without a shared pass it has no interval."""
        paired = self._standings.speedup(one, other)
        return paired or times_as_fast([statistics.median(self.speeds[one])], self.speeds[other], 1)

    def score(self, one: Candidate) -> float:
        return self._standings.scores()[one]

    def _remaining(self) -> list[Candidate]:
        """The modes that were never dropped, or all modes if one of those has failed. The best score comes first."""
        passes = max(map(len, self.speeds.values()))
        finalists = self._finalists or [mode for mode, speeds in self.speeds.items() if len(speeds) == passes]
        return self._standings.ranked(finalists if self.failures.keys().isdisjoint(finalists) else self.speeds)

    def _rank(self, running: Sequence[Candidate]) -> Standings[Candidate]:
        modes = {mode: typed(mode.mode.options.split()) for mode in self.speeds}
        dropped = {mode: "it fell behind in the race" for mode in modes if mode not in (*running, SERIAL)}
        return rank(modes, SERIAL, self._standings.speedup, dropped | self.failures)

    def standings(self) -> Standings[Candidate]:
        return self._rank(self._remaining())

    def leader(self) -> Candidate:
        """The winner, or the mode with the best score while the launches are too few for one."""
        return self.standings().winner or self._remaining()[0]


def by_promise(workload: Workload, modes: Sequence[Candidate]) -> list[Candidate]:
    return sorted(modes, key=lambda one: -speedup(workload, one))


def length_of_launch(workload: Workload, best: Candidate, budget: Budget) -> str:
    """The options that make a launch long enough to time the fastest mode, but not too long for the serial run."""
    rounds = launch_seconds(budget) / workload.seconds * min(3.0, speedup(workload, best))
    return f"{workload.steady} --rounds {min(4000, max(1, round(rounds)))}"


def _first_of_each(modes: Sequence[Candidate], key: Callable[[Candidate], object]) -> list[Candidate]:
    first: dict[object, Candidate] = {}
    for one in modes:
        first.setdefault(key(one), one)
    return list(first.values())


def contenders(workload: Workload, modes: Sequence[Candidate]) -> list[Candidate]:
    """The modes in racing order. The model can misjudge the learner, workers or place, so the first differ in each."""
    ranked = by_promise(workload, [one for one in modes if one != SERIAL])
    useful = [one for one in ranked if not has_idle_learners(workload, one)]
    near = [one for one in useful if speedup(workload, one) > 0.6 * speedup(workload, useful[0])]
    kinds = _first_of_each(near, lambda one: (one.form, one.learners, one.by_network))
    counts = _first_of_each(near, lambda one: one.workers)[1:]
    elsewhere = [one for one in near if one.place not in ("serial", near[0].place)]
    places = _first_of_each(elsewhere, lambda one: (one.form, one.learners, one.by_network))
    in_turns = (one for turn in zip_longest(counts, places, kinds[2:]) for one in turn if one)
    return list(dict.fromkeys([*kinds[:2], *in_turns, *useful, *ranked]))


def survivors(race: Race, running: Sequence[Candidate], passes: int) -> list[Candidate]:
    """Successive halving: the launches go to the modes that are hardest to tell apart."""
    # A launch is only ever disturbed towards slow, so a mode's best one decides whether it has fallen behind.
    line = max(statistics.median(race.speeds[one]) for one in running) * (_BEHIND if passes > 1 else 0.6)
    close = sorted((one for one in running if max(race.speeds[one]) >= line), key=race.score, reverse=True)
    kept = close[: _KEPT_AFTER_PASS.get(passes)]
    return [one for one in running if one in kept or (one == SERIAL and passes < FEWEST_LAUNCHES)]


def _least_launch_seconds(workload: Workload, one: Candidate, counted: float = 0.0) -> float:
    """The predicted seconds of a launch: its workers' start-up on shared cores, and at least one counted round."""
    start_up = workload.start_up_seconds * max(1, one.workers / workload.cores)
    return start_up + max(counted, round_seconds(workload, one))


def confirming_seconds(workload: Workload, modes: Sequence[Candidate], share: float) -> float:
    """The predicted budget for three passes, with a quarter to spare, if the race gets `share` of it."""
    raced = [SERIAL, *contenders(workload, modes)[:_MOST_CONTENDERS]]
    launches = [_least_launch_seconds(workload, one, 1.0) for one in raced]
    if workload.shortened_to is not None:
        # A shortened workload's start-up time does not include the warm-up round.
        warm_ups = (round_seconds(workload, one) for one in raced)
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
    race.narrow(running, waiting, share)
    if race.speeds:
        race.time_the_winner(share)
    return race
