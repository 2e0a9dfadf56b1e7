"""The launches of `prl advise`, which say whether other programs have disturbed them."""

from __future__ import annotations

from dataclasses import dataclass, field

from prl.advice.problem import Problem
from prl.errors import Error
from prl.measuring import load_guard
from prl.measuring.busy_threads import threads_of_options
from prl.measuring.clock import Budget, OutOfTime
from prl.options import typed
from prl.records import Record


class Disturbed(Error):
    """A training whose seconds must not rank its settings."""


@dataclass(frozen=True)
class TimedProblem(Problem):
    budget: Budget
    disturbed_by: list[str] = field(default_factory=list)  # the programs that have disturbed any launch

    def launch(self, options: str, seconds: float, command: str = "train") -> Record:
        """A disturbed launch is repeated. The record gets `disturbed_by`, and `waited_seconds` for the time lost so."""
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
        self.disturbed_by.extend(timing.disturbed_by)
        if isinstance(timing.result, OutOfTime):
            raise timing.result
        return timing.result | {"waited_seconds": waited, "disturbed_by": timing.disturbed_by}
