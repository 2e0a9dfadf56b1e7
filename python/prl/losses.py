"""Where a parallel run loses speed, adapted from the POP metrics (co-design.pop-coe.eu/metrics).

    S = W - serial work - uneven work - transfer - synchronisation - slower work

S is the measured speedup over the serial run. W is the number of threads that can work at once, or of the cores if
those are too few. Each of the first four losses is W times its share in the record's `accounting`, less S times its
share in the serial run. Slower work is the rest. It is negative where the threads together do a step's work in less
time than the serial run.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import cycle

from prl.measuring.estimates import ERROR, FEWEST, typical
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
# The hand-over to a module's interpreter is a part of transfer, but other options reduce it.
CAUSE_NAMES = LOSS_NAMES | {"hand_over": "module hand-over"}
_MEASURED_LOSSES = ("serial", "uneven", "transfer", "synchronisation")
# One of two equal workers is always the slower one in at least half of the runs, so a majority would say nothing.
_STRAGGLERS_SHARE_OF_RUNS = 0.75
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
        return max(self.sizes, key=self.sizes.__getitem__)


def can_explain(record: Record, baseline: Record) -> bool:
    """Whether both records have `accounting`, and the first has several threads where its baseline has one."""
    if not record.get("accounting") or not baseline.get("accounting"):
        return False
    return bool(record["accounting"]["ideal_speedup"] > 1 and baseline["accounting"]["ideal_speedup"] == 1)


def ideal_speedup(run: Record) -> int:
    """The number of threads that can work at once, capped at the cores if every thread needs one."""
    threads = int(run["accounting"]["ideal_speedup"])
    if not run.get("oversubscribed") or not run.get("machine"):
        return threads
    configuration = run["configuration"]
    blocks = any(configuration.get(cost, "").startswith("wait") for cost in ("step_cost", "reset_cost"))
    # A user's environment may wait for a simulator, which no record tells.
    may_block = run.get("blocking_share") or configuration.get("environment", "").startswith("py:")
    # A record counts the physical cores of its first host only.
    spans_hosts = len(run.get("hosts") or ()) > 1 or "link" in run
    if blocks or may_block or spans_hosts:
        return threads
    machine = run["machine"]
    return min(threads, int(machine.get("physical_cores", machine["usable_cores"])))


def _waits_for_learner(run: Record) -> bool:
    """Whether the actors work beside a learner that holds them up."""
    return waiting_side([run]) == ACTORS and not traits_of(run).has_straggler


def _lost_cores(lost_threads: dict[str, float], threads: int, cores: int, learners: int) -> dict[str, float]:
    """Converts losses for a run with too few cores, where an idle thread costs nothing while another takes its core."""
    # If all threads learn, the serial work is one thread's bookkeeping.
    working = learners if learners < threads else 1
    serial_time = min(1.0, lost_threads["serial"] / (threads - working))
    serial = serial_time * max(0, cores - working)
    waiting = lost_threads["uneven"] + lost_threads["synchronisation"]
    busy = threads - lost_threads["serial"] - waiting
    # The totals do not tell when threads waited, so only the cores that the busy ones cannot fill count as idle.
    idle = max(0.0, cores - serial - busy)
    cores_per_waiting_thread = idle / waiting if waiting else 0.0
    cores_per_busy_thread = (cores - serial - idle) / busy if busy else 0.0
    return {
        "serial": serial,
        "uneven": lost_threads["uneven"] * cores_per_waiting_thread,
        "transfer": lost_threads["transfer"] * cores_per_busy_thread,
        "synchronisation": lost_threads["synchronisation"] * cores_per_waiting_thread,
    }


def _measured_losses(run: Record) -> dict[str, float]:
    threads = run["accounting"]["ideal_speedup"]
    sizes = {loss: threads * run["accounting"]["shares"][loss] for loss in _MEASURED_LOSSES}
    configuration = run.get("configuration", {})
    if not _is_synchronous(configuration) and _waits_for_learner(run):
        # The record counts this wait as uneven, but the same learner is serial work in a synchronous mode.
        sizes["serial"] += sizes["uneven"]
        sizes["uneven"] = 0.0
    ideal = ideal_speedup(run)
    if ideal < threads:
        return _lost_cores(sizes, threads, ideal, configuration.get("learner_threads", 1))
    return sizes


def _speedup(run: Record, baseline: Record) -> float:
    return float(run["steps_per_second"] / baseline["steps_per_second"])


def losses_of(runs: Sequence[Record], speedup: float, baselines: Sequence[Record] = ()) -> Losses:
    """The typical losses of runs of one configuration, which all have `accounting`.

    `baselines` are their serial runs, which repeat if they are fewer. Without any, a serial run counts as all work.
    Medians do not add up, so slower work is what the other typical figures leave of the ideal.
    """
    by_run = [_measured_losses(run) for run in runs]
    for measured, run, baseline in zip(by_run, runs, cycle(baselines), strict=False):
        for loss in _MEASURED_LOSSES:
            if share := baseline["accounting"]["shares"][loss]:
                measured[loss] = max(0.0, measured[loss] - _speedup(run, baseline) * share)
    sizes = {}
    for loss in _MEASURED_LOSSES:
        sizes[loss] = typical([measured[loss] for measured in by_run]).value
    sizes["slower_work"] = ideal_speedup(runs[0]) - speedup - sum(sizes.values())
    return Losses(speedup, sizes)


def largest_cause(losses: Losses, runs: Sequence[Record]) -> str:
    """The largest loss as a key of CAUSE_NAMES. Transfer is called hand-over where that makes most of it."""

    def mostly_hands_over(run: Record) -> bool:
        hand_over = traits_of(run).hand_over_share
        # The serial run's hand-over has been subtracted from the loss, but all transfer between workers is still in it.
        between_workers = losses.ideal * (run["accounting"]["shares"]["transfer"] - hand_over)
        return bool(hand_over > 0 and 2 * between_workers < losses.sizes["transfer"])

    if losses.largest == "transfer" and _in_most(runs, mostly_hands_over):
        return "hand_over"
    return losses.largest


def beats_other_losses(loss: str, pairs: Sequence[tuple[Record, Record]]) -> bool:
    """Whether its lead over each other loss has an interval above 0, in these pairs of a run and its serial run."""
    if len(pairs) < FEWEST:
        return False
    by_pair = [losses_of([run], _speedup(run, baseline), [baseline]).sizes for run, baseline in pairs]
    for rival in LOSS_NAMES.keys() - {loss}:
        # Positive leads would get an interval of their logarithms, which could never include 0.
        deficits = [sizes[rival] - sizes[loss] for sizes in by_pair]
        if typical(deficits, error=ERROR).high >= 0:
            return False
    return True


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


def _has_constant_straggler(runs: Sequence[Record]) -> bool:
    """Whether the same worker holds up most runs. A noisy host slows now one worker and now another."""
    counts = Counter[int]()
    for traits in map(traits_of, runs):
        if traits.has_straggler and traits.slowest_worker is not None:
            counts[traits.slowest_worker] += 1
    return max(counts.values(), default=0) > _STRAGGLERS_SHARE_OF_RUNS * len(runs)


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
    if not _has_constant_straggler(runs):
        # Longer rollouts average uneven steps out.
        return _larger_rounds(configuration)
    if _can_begin_to_steal(configuration):
        return "--grain 1"
    can_cut = configuration.get("algorithm") in _CAN_CUT_ROLLOUTS and not configuration.get("cut_stragglers")
    return "--cut-stragglers 0.5" if can_cut else ""


def _may_wait_for_steps(run: Record) -> bool:
    traits = traits_of(run)
    return traits.has_straggler or traits.mostly_steps


def _waits_at_lag_bound(run: Record) -> bool:
    waited = sum(worker["waited_seconds"] for worker in run.get("lag_bound", ()))
    return bool(waited and waited > 0.1 * sum(worker["collect"] for worker in run["seconds"]["workers"]))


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
    # Learners exchange their parameters under every method, a newly added one too, unless they all have the same.
    has_one_set = configuration.get("agreement", "none") in ("none", "all-reduce", "hogwild")
    if not has_one_set and configuration.get("server_takes") != "gradients":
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
    if loss in ("serial", "uneven") and _in_most(runs, _waits_at_lag_bound):
        return "larger --max-lag"
    if loss == "serial" and waiting_side(runs) != ACTORS:
        return _against_serial_work(configuration)
    if loss in ("serial", "uneven"):
        return _against_uneven_work(runs, has_cores)
    if not has_cores:
        # Threads that wait for a core delay every exchange too.
        return "fewer --workers"
    if loss == "slower_work" and _in_most(runs, _mostly_simulates):
        return ""
    if loss == "slower_work":
        return _larger_updates(configuration) if _shares_updates(configuration) else "more --envs"
    if loss == "hand_over":
        # Each step of a worker's environments is one call of the module, and each update is two.
        return f"more --envs and {_larger_updates(configuration)}"
    if loss == "transfer":
        return _against_transfer(runs[0])
    return _rarer_exchanges(configuration)


def remedy(loss: str, runs: Sequence[Record]) -> str:
    """The option that may address this loss, or ''. It is untried, so only CSV and JSON files have it."""
    return with_conditions(_option_against(loss, runs), runs[0]["configuration"])
