"""Searches batches and modes by the seconds until a return is held.

The first rung tries neighbours of the best setting so far. Then successive halving (Jamieson and Talwalkar, 2016) gives
the better half more seeds, or longer runs while none holds the target. Settings are ranked by expected running time:
the seconds of all seeds over the number that held the return (Auger and Hansen, 2005).
"""

from __future__ import annotations

import math
import statistics
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain, islice

from prl.advice.batches import Space
from prl.advice.candidates import Candidate
from prl.advice.learning import Curve, Trainer, expected_seconds
from prl.errors import Error
from prl.measuring.clock import Budget

_FIRST_RUNG = 0.5  # the first rung's share of the search's time
_PATIENCE = 0.38  # the largest share of the search's time for one run of that rung
_MOST_SETTINGS = 24
_MOST_SURVIVORS = 8
_SEEDS_A_RUNG = 3
_MOST_SEEDS = 14
_TOO_SLOW = 2.5  # a run is cut at this multiple of the leader's time
_WORTH_A_CHANGE = 0.9
_CLEARLY_SOONER = 1.5  # a few seeds of one setting differ by less


@dataclass
class Search:
    trainer: Trainer
    space: Space
    own: Candidate
    budget: Budget
    share: float
    curves: dict[Candidate, list[Curve]] = field(default_factory=dict)
    failures: dict[Candidate, str] = field(default_factory=dict)

    def compared_return(self, settings: Sequence[Candidate]) -> float | None:
        """The return to compare settings at: the target if held, else 80 % of the best progress, else None."""
        best = max((statistics.median_low(c.level for c in self.curves[one]) for one in settings), default=-math.inf)
        if best >= self.trainer.target:
            return self.trainer.target
        first = min((c.returns[0] for c in chain(*self.curves.values()) if c.returns), default=math.inf)
        return first + 0.8 * (best - first) if best > first else None

    def default(self, level: float | None) -> Candidate:
        """The setting advised unless fresh seeds show a better one: the first guess, if the search allows it.

        The user's batches would be a poor default, since the slower they are, the fewer seeds fit that could show it.
        """
        guess = self.space.first_guess(self.own)
        curves = self.curves.get(guess, [])
        whole_runs = sum(not curve.cut for curve in curves)
        if guess in self.failures:
            return self.own
        if level is None:
            return self.own if whole_runs else guess
        seconds = expected_seconds(curves, level)
        never_holds = math.isinf(seconds) and whole_runs > 1
        if never_holds or _CLEARLY_SOONER * expected_seconds(self.curves.get(self.own, []), level) < seconds:
            return self.own
        return guess

    def ranked(self, settings: Sequence[Candidate]) -> list[Candidate]:
        level = self.compared_return(settings)
        default = self.default(level)

        def rank(one: Candidate) -> tuple[bool, bool, float, float]:
            curves = self.curves[one]
            held = statistics.median_low(curve.level for curve in curves)
            seconds = math.inf if level is None else expected_seconds(curves, level)
            if one in (self.own, default):
                seconds *= _WORTH_A_CHANGE
            return one in self.failures, level is None or held < level, seconds, -held

        return sorted(settings, key=rank)

    def _wall_seconds(self, one: Candidate) -> float:
        return statistics.fmean(curve.wall_seconds for curve in self.curves[one])

    def _limit(self, settings: Sequence[Candidate], patience: float) -> float:
        """The time limit of a run. Once the leader holds the target, a run that takes much longer cannot win."""
        if self.compared_return(settings) != self.trainer.target:
            return patience
        return max(_TOO_SLOW * self._wall_seconds(self.ranked(settings)[0]), 0.02 * self.budget.seconds)

    def _train(self, one: Candidate, seconds: float) -> None:
        seed = len(self.curves.get(one, ())) + 1
        try:
            curve = self.trainer.curve(one, seed, min(seconds, self.budget.left()))
        except Error as error:
            self.failures[one] = str(error)
            if seed == 1:
                return
            curve = Curve(seconds)
        self.curves.setdefault(one, []).append(curve)

    def _untried(self) -> Iterator[Candidate]:
        while True:
            neighbours = chain.from_iterable(map(self.space.neighbours, self.ranked(list(self.curves))))
            if not (one := next((one for one in neighbours if one not in {*self.curves, *self.failures}), None)):
                return
            yield one

    def explore(self, others: Sequence[Candidate]) -> None:
        """Trains the first rung. `others` are modes that change learning but keep the user's batches."""
        whole = self.budget.left(self.share)
        untried, seeds, first = self._untried(), 1, self.space.first_guess(self.own)
        for one in islice(chain(dict.fromkeys([first, self.own]), islice(untried, 3), others, untried), _MOST_SETTINGS):
            if self.budget.left(self.share) <= (1 - _FIRST_RUNG) * whole:
                break
            # Where runs are costly, none goes to the user's batches if they are predicted to be far slower.
            far_slower = not one.batches and self.space.gain(first) > 2 * _TOO_SLOW * self.space.gain(one)
            if far_slower and first in self.curves and self._wall_seconds(first) > 0.05 * whole:
                continue
            self.budget.say(f"training: {one.name}")
            limit = min(self._limit(list(self.curves), _PATIENCE * whole), _PATIENCE * whole)
            self._train(one, limit)
            if one not in self.curves:
                continue
            if one == first:
                seeds = min(_SEEDS_A_RUNG, int(_FIRST_RUNG * whole / 16 / self._wall_seconds(one)))
            # A setting whose first seed was cut gets no more seeds.
            while len(self.curves[one]) < seeds and not self.curves[one][0].cut:
                self._train(one, limit)

    def halve(self) -> list[Candidate]:
        """Runs successive halving and returns the last survivors, the best first."""
        running = self.ranked(list(self.curves))
        while len(running) > 1:
            count = min(_MOST_SURVIVORS, max(2, math.ceil(len(running) / 2)))
            seconds = self.budget.left(self.share) / math.ceil(math.log2(count))
            while count > 2 and sum(map(self._wall_seconds, running[:count])) > seconds:
                count -= 1
            # The user's own setting is the one to beat, so it stays until it is cut.
            own = [one for one in running[count:] if one == self.own and not self.curves[one][-1].cut]
            running, end = running[:count] + own, self.budget.used() + seconds
            wanted = _MOST_SEEDS if count == 2 else len(self.curves[running[0]]) + _SEEDS_A_RUNG
            self.budget.say(f"more seeds for {len(running)} settings; {running[0].name} leads")
            while min(len(self.curves[one]) for one in running) < wanted:
                left = end - self.budget.used()
                if sum(map(self._wall_seconds, running)) > left:
                    break
                limit, fewest = self._limit(running, left / len(running)), min(len(self.curves[one]) for one in running)
                for one in [one for one in running if len(self.curves[one]) == fewest]:
                    self._train(one, limit)
            running = self.ranked(running)
            if count == 2:
                break
            running = running[:count] + [one for one in running[count:] if one == self.own]
        return running
