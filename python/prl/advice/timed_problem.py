"""The launches of `prl advise`, which count only if other programs have not disturbed them."""

from __future__ import annotations

from dataclasses import dataclass, field

from prl.advice.problem import Problem
from prl.errors import Error
from prl.measuring import load_guard
from prl.measuring.busy_threads import threads_of_options
from prl.measuring.clock import Budget, OutOfTime
from prl.measuring.load_guard import withheld_text
from prl.options import typed
from prl.records import Record


class Disturbed(Error):
    """No undisturbed timing could be had."""

    def __init__(self, programs: list[str]) -> None:
        super().__init__(f"{withheld_text(programs)}. Ask again when they have ended", 1)


@dataclass(frozen=True)
class TimedProblem(Problem):
    budget: Budget
    disturbed_by: list[str] = field(default_factory=list)  # the programs for which timings were withheld

    def launch(self, options: str, seconds: float, command: str = "train") -> Record:
        """A disturbed launch is repeated, or raises Disturbed. The record's `waited_seconds` is the time lost so."""
        started = self.budget.used()
        waited = 0.0

        def take() -> Record | OutOfTime:
            nonlocal waited
            waited = self.budget.used() - started
            try:
                return Problem.launch(self, options, min(seconds, self.budget.left()), command)
            except OutOfTime as cut:
                return cut

        timing = load_guard.GUARD.until_quiet(take, threads_of_options(typed(options.split())), self.budget.left)
        if timing.is_withheld:
            self.disturbed_by.extend(timing.disturbed_by)
            raise Disturbed(list(timing.disturbed_by))
        if isinstance(timing.result, OutOfTime):
            raise timing.result
        return timing.result | {"waited_seconds": waited}

    def refuse_if_disturbed(self) -> None:
        """Raises Disturbed if other programs are the reason why the advice has too few timings to compare."""
        if self.disturbed_by:
            raise Disturbed(self.disturbed_by)
