"""Where a parallel run loses speed, after the POP metrics (co-design.pop-coe.eu/metrics).

    S = W - serial work - uneven work - transfer - synchronisation - slower work

S is the measured speedup over the serial run, and W is the number of threads that can work at once. Each of the first
four losses is W times its share in the record's `accounting`. Slower work is the rest, which in one run is W times the
share of work, less S. It is negative where the threads together do a step's work in less time than the serial run.
With more busy threads than cores, it includes the time for which a working thread waits for a core.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from prl.measuring.estimates import typical
from prl.option_conflicts import with_conditions
from prl.records import Record
from prl.thread_traits import ACTORS, LEARNER, traits_of

# The words for each loss. The first four keys are those of a record's shares.
LOSS_NAMES = {
    "serial": "serial work",
    "uneven": "uneven work",
    "transfer": "transfer",
    "synchronisation": "synchronisation",
    "slower_work": "slower work",
}
_MEASURED_LOSSES = ("serial", "uneven", "transfer", "synchronisation")
_CLEARLY = 1.1
# The algorithms that learn from rollouts of any length, as --cut-stragglers needs.
_CAN_CUT_ROLLOUTS = ("ppo", "a2c", "vtrace", "ippo", "mappo")


@dataclass(frozen=True)
class Losses:
    """The speedup and the sizes add up to the ideal speedup."""

    speedup: float
    sizes: dict[str, float]  # by the keys of LOSS_NAMES

    @property
    def ideal(self) -> int:
        return round(self.speedup + sum(self.sizes.values()))

    @property
    def largest(self) -> str:
        """Slower work is named only if it is clearly the largest, since a slow worker's extra time counts as such."""
        measured = max(_MEASURED_LOSSES, key=self.sizes.__getitem__)
        return "slower_work" if self.sizes["slower_work"] > _CLEARLY * self.sizes[measured] else measured


def can_explain(record: Record, baseline: Record) -> bool:
    """Whether both records have `accounting`, and the first has several threads where its baseline has one."""
    if not record.get("accounting") or not baseline.get("accounting"):
        return False
    return bool(record["accounting"]["ideal_speedup"] > 1 and baseline["accounting"]["ideal_speedup"] == 1)


def losses_of(runs: Sequence[Record], speedup: float) -> Losses:
    """The typical losses of runs of one configuration, which all have `accounting`.

    Medians do not add up, so slower work is what the other typical figures leave of the ideal.
    """
    ideal = runs[0]["accounting"]["ideal_speedup"]
    sizes = {}
    for loss in _MEASURED_LOSSES:
        sizes[loss] = typical([ideal * run["accounting"]["shares"][loss] for run in runs]).value
    sizes["slower_work"] = ideal - speedup - sum(sizes.values())
    return Losses(speedup, sizes)


def _is_synchronous(configuration: Record) -> bool:
    return bool(configuration.get("schedule", "lock-step") == "lock-step")


def waiting_side(runs: Sequence[Record]) -> str:
    """LEARNER or ACTORS, whichever waits longer in most runs. It is empty unless the two work side by side."""
    sides = [traits_of(run).waiting_side for run in runs]
    if _is_synchronous(runs[0]["configuration"]) or not all(sides):
        return ""
    return LEARNER if 2 * sides.count(LEARNER) > len(runs) else ACTORS


def _in_most(runs: Sequence[Record], holds: Callable[[Record], bool]) -> bool:
    return 2 * sum(map(holds, runs)) > len(runs)


def actors_wait_for_each_other(runs: Sequence[Record]) -> bool:
    """Whether the actors of a pipeline lose much time in waiting for the slowest one.

    Actors cannot be waiting for a learner that is idle for longer than they are.
    """
    if runs[0]["configuration"].get("schedule") != "pipelined" or waiting_side(runs) != LEARNER:
        return False
    return _in_most(runs, lambda run: traits_of(run).actors_wait_much)


def _against_serial_work(configuration: Record) -> str:
    if configuration.get("agreement", "none") != "none":
        return "fewer --workers"
    if configuration.get("inference") == "learner":
        return "--inference workers"
    learners = configuration.get("learner_threads", 1)
    if learners == 1:
        return "--agreement all-reduce"
    if learners < configuration["workers"]:
        return "more --learner-threads"
    return "--collect threads" if configuration.get("collect") == "serial" else "--schedule pipelined"


def _larger_rounds(configuration: Record) -> str:
    return "larger --episodes" if "episodes" in configuration.get("hyperparameters", {}) else "larger --steps-per-round"


def _can_begin_to_steal(configuration: Record) -> bool:
    if "network" in configuration:
        # A user's module would be called once for each stolen environment, which costs more than stealing saves.
        return False
    has_spare_environments = configuration.get("environments", 0) > configuration["workers"]
    return configuration.get("collect") == "threads" and has_spare_environments and not configuration.get("grain")


def _against_uneven_all_reduce(runs: Sequence[Record]) -> str:
    """This mode has no asynchronous form."""
    configuration = runs[0]["configuration"]
    if not _in_most(runs, lambda run: traits_of(run).has_straggler):
        # Longer rollouts average uneven steps out.
        return _larger_rounds(configuration)
    if _can_begin_to_steal(configuration):
        return "--grain 1"
    can_cut = configuration.get("algorithm") in _CAN_CUT_ROLLOUTS and not configuration.get("cut_stragglers")
    return "--cut-stragglers 0.5" if can_cut else ""


def _may_wait_for_steps(run: Record) -> bool:
    traits = traits_of(run)
    return traits.has_straggler or traits.mostly_steps


def _against_uneven_work(runs: Sequence[Record], has_cores: bool) -> str:
    configuration = runs[0]["configuration"]
    if actors_wait_for_each_other(runs):
        return "--schedule async"
    side = waiting_side(runs)
    if side == LEARNER:
        return "more --workers" if has_cores else ""
    if side == ACTORS:
        return "more --learner-threads" if has_cores else "fewer --workers"
    agreement = configuration.get("agreement", "none")
    if not _is_synchronous(configuration) or configuration.get("collect") == "serial":
        return ""
    if agreement == "all-reduce":
        return _against_uneven_all_reduce(runs)
    if configuration.get("inference") == "learner":
        return "--inference workers"
    if configuration.get("learner_threads", 1) > 1 and not _in_most(runs, _may_wait_for_steps):
        # The learner's threads wait for each other, which no option for the collection changes.
        return ""
    return "--grain 1" if agreement == "none" and _can_begin_to_steal(configuration) else "--schedule async"


def _shares_updates(configuration: Record) -> bool:
    return bool(configuration.get("agreement") == "all-reduce" or configuration.get("learner_threads", 1) > 1)


def _larger_updates(configuration: Record) -> str:
    settings = configuration.get("hyperparameters", {})
    if "minibatch" not in settings:
        return "larger --batch" if "batch" in settings else _larger_rounds(configuration)
    holds_whole_round = settings["minibatch"] >= configuration.get("steps_per_round", math.inf)
    return "larger --minibatch and --steps-per-round" if holds_whole_round else "larger --minibatch"


def _rarer_exchanges(configuration: Record) -> str:
    if configuration.get("agreement") in ("server", "gossip") and configuration.get("server_takes") != "gradients":
        return "larger --agree-every"
    if configuration.get("inference") == "learner":
        return "--inference workers"
    return _larger_updates(configuration) if _shares_updates(configuration) else _larger_rounds(configuration)


def _mostly_simulates(run: Record) -> bool:
    """Whether most of the work is steps of a simulator, which takes its environments one by one."""
    return bool(run.get("simulator")) and traits_of(run).mostly_steps


def _against_transfer(run: Record) -> str:
    configuration = run["configuration"]
    ranks_sum_gradients = configuration.get("agreement") == "all-reduce" and configuration.get("collect") == "mpi"
    if not ranks_sum_gradients or configuration.get("codec", "none") != "none":
        return _rarer_exchanges(configuration)
    if len(run.get("hosts") or ()) > 1 or "link" in run:
        return "--codec fp16"
    # On one host a codec costs more time than it saves.
    shares_memory = configuration.get("all_reduce") in ("auto", "shared-memory", "one-barrier")
    return _rarer_exchanges(configuration) if shares_memory else "--all-reduce auto"


def _option_against(loss: str, runs: Sequence[Record]) -> str:
    configuration = runs[0]["configuration"]
    has_cores = not runs[0].get("oversubscribed")
    if loss == "serial":
        return _against_serial_work(configuration)
    if loss == "uneven":
        return _against_uneven_work(runs, has_cores)
    if not has_cores:
        # Threads that wait for a core delay every exchange too.
        return "fewer --workers"
    if loss == "slower_work" and _in_most(runs, _mostly_simulates):
        return ""
    if loss == "slower_work":
        return _larger_updates(configuration) if _shares_updates(configuration) else "more --envs"
    if loss == "transfer":
        return _against_transfer(runs[0])
    return _rarer_exchanges(configuration)


def remedy(loss: str, runs: Sequence[Record]) -> str:
    """The option of `prl train` that addresses this loss in the mode of these runs. It is empty if none does."""
    return with_conditions(_option_against(loss, runs), runs[0]["configuration"])
