"""The usual causes of a slow script. Each has a criterion, the share of the time that it costs, and a next step."""

from __future__ import annotations

import linecache
import math
import os
from collections.abc import Iterator
from dataclasses import dataclass

from prl.advice import model
from prl.advice.answer import duration
from prl.advice.candidates import Candidate
from prl.advice.workload import Workload
from prl.diagnosis.phases import NAMES
from prl.records import Record

ALARM = 0.2  # a cause is named if it costs this share of the time
_MESSAGE_SECONDS = 200e-6  # about what a step through a pipe costs, with its pickling
_SMALL_NETWORK = 1_000_000
_SLOWER, _GROWN_SHARE = 0.7, 0.15
_LEAST_GROWTH, _HOURS_TO_FULL = 2e6, 2.0
_ENVIRONMENT = ("computing", "blocked", "resets", "rendering")


@dataclass(frozen=True)
class Cause:
    name: str
    share: float
    verdict: str
    next_step: str
    at_most: float | None = None  # the speedup if it were gone, where the phases tell it


def percent(share: float) -> str:
    return f"{100 * share:.0f} %"


def short(place: str) -> str:
    return place.removeprefix(os.getcwd() + os.sep)


def source_line(place: str) -> str:
    file, _, number = place.rpartition(":")
    return linecache.getline(file, int(number)).strip()


def step_seconds(run: Record) -> float:
    """Of one environment, with its resets."""
    return float((run["in_workers"] or sum(run["phases"][name] for name in _ENVIRONMENT)) / max(1, run["steps"]))


def parallel_bound(run: Record, cores: float, environments: int) -> float:
    """By the model of `prl advise`: the speedup with a process for each of so many environments, and free messages."""
    phases, step = run["phases"], step_seconds(run)
    stepping = sum(phases[name] for name in (*_ENVIRONMENT, "waiting"))
    if run["environment"]["subprocesses"]:
        stepping += phases["vector"]
    computing = 1 - phases["blocked"] / max(1e-9, phases["blocked"] + phases["computing"])
    times = {"step_seconds": {"mean": step, "deviation": 0.0}, "inference_seconds": {"median": 0.0}}
    others, whole = run["seconds"] - stepping, max(1, math.floor(cores))
    profile: Record = {**times, "cpu_share": computing, "gradient_bytes": 0}
    work = Workload("", environments, run["steps"], step * run["steps"], others, 0, whole, profile)
    return float(run["seconds"] / model.round_seconds(work, Candidate("processes", environments), model.Machine(whole)))


def _removable(name: str, share: float, verdict: str, next_step: str) -> Cause:
    return Cause(name, share, verdict, next_step, 1 / max(1e-3, 1 - share))


def _of_the_machine(run: Record, system: Record) -> Iterator[Cause]:
    if quota := system["quota_cores"]:
        yield Cause(
            "quota",
            system["throttled_share"] * max(0.0, 1 - quota / system["cores"]),
            f"A CPU quota of {quota:g} cores holds the script back, although it sees {system['cores']}. "
            f"The kernel stopped it in {percent(system['throttled_share'])} of the quota's periods.",
            f"Raise the container's CPU limit, or use at most {math.ceil(quota)} workers and threads.",
        )
    if system["busy_threads"] > max(system["cores"], system["busy_processes"]):
        waiting = system["pool_threads_waiting"]
        yield Cause(
            "threads",
            waiting / (1 + waiting),
            f"There are more threads than cores: {system['busy_threads']} busy threads compete for "
            f"{system['cores']} cores. On average {waiting:.1f} threads of torch's or BLAS's pools waited for a core.",
            "Start the script with OMP_NUM_THREADS=1, and remove any larger torch.set_num_threads().",
        )
    if trend := run["trend"]:
        first, middle, last = (third["steps_per_second"] for third in trend)
        grown = {name: trend[-1]["shares"][name] - share for name, share in trend[0]["shares"].items()}
        phase = max(grown, key=lambda name: grown[name])
        # A machine that slows down slows all phases alike.
        if last < middle < first and last < _SLOWER * first and grown[phase] > _GROWN_SHARE:
            yield Cause(
                "slowing",
                1 - last / first,
                f"The run slows down, from {first:,.0f} steps/s in the first third to {last:,.0f} in the last. "
                f"The phase that grows is '{NAMES[phase]}'.",
                "Look there for a list or an array that grows with every step, and is copied or searched each time.",
                first / last,
            )


def _of_the_vector(run: Record, cores: float) -> Iterator[Cause]:
    phases, seconds, vector, step = run["phases"], run["seconds"], run["environment"], step_seconds(run)
    if vector["subprocesses"] and run["in_workers"]:
        stepping = sum(phases[name] for name in (*_ENVIRONMENT, "waiting", "vector"))
        yield _removable(
            "messages",
            min(phases["vector"], stepping - run["in_workers"]) / seconds,
            f"The subprocesses cost more than they save. An environment's step takes {duration(step)}, and through "
            f"{vector['class']} it takes {duration(stepping / run['steps'])}.",
            "Step the environments in one process, with DummyVecEnv or SyncVectorEnv.",
        )
        uneven = (phases["waiting"] - run["waiting_for_resets"]) / seconds
        yield _removable(
            "stragglers",
            uneven,
            f"Steps take very different times, and all workers wait for the slowest for {percent(uneven)} of the time.",
            "Find out which steps are slow. If they must be, use an asynchronous trainer, such as IMPALA.",
        )
    elif not vector["subprocesses"] and (phases["computing"] + phases["blocked"]) / run["steps"] > _MESSAGE_SECONDS:
        blocks, count = phases["blocked"] > phases["computing"], vector["count"]
        bound = parallel_bound(run, cores, count if count > 1 else 8)
        own = (phases["computing"] + phases["blocked"]) / seconds
        yield Cause(
            "blocking steps" if blocks else "serial steps",
            min(own, 1 - 1 / bound),
            f"The environment's steps take {percent(own)} of the time and run one after another. Each "
            f"{'blocks' if blocks else 'computes'} for {duration(own * seconds / run['steps'])}.",
            "Step the environments in subprocesses, with SubprocVecEnv or AsyncVectorEnv."
            if count > 1
            else "Step 8 environments in subprocesses, with SubprocVecEnv or AsyncVectorEnv. That changes learning.",
            bound,
        )


def _of_the_phases(run: Record) -> Iterator[Cause]:
    share = {name: seconds / run["seconds"] for name, seconds in run["phases"].items()}
    resets = share["resets"] + run["waiting_for_resets"] / run["seconds"]
    yield _removable(
        "resets",
        resets,
        f"Resets are slow: they take {percent(resets)} of the time"
        + (", with the other workers' waiting for them." if run["waiting_for_resets"] else "."),
        "Move what does not change between episodes, such as loading a scene, from reset() to the constructor.",
    )
    # An environment may draw its window without a call of render().
    hidden = run["environment"]["render_mode"] == "human" and not share["rendering"]
    rendering = share["computing"] + share["blocked"] if hidden else share["rendering"]
    yield _removable(
        "rendering",
        rendering,
        f"Rendering is left on, and takes {'up to ' * hidden}{percent(rendering)} of the time.",
        "Make the training environments without render_mode, and record videos of a few episodes only.",
    )
    yield _removable(
        "evaluation",
        share["evaluation"],
        f"Evaluation takes {percent(share['evaluation'])} of the time. These are the steps at "
        f"{short(run['evaluation_at'])}, which no update follows.",
        "Evaluate less often, or with fewer episodes.",
    )
    yield _removable(
        "logging",
        share["logging"],
        f"Logging and saving take {percent(share['logging'])} of the time.",
        "Write logs and checkpoints less often.",
    )
    # Every loop has code of its own, so only a single line can be blamed.
    for line in run["rest_at"][:1] if run["network"].get("parameters") else ():
        own = share["rest"] * line["share"]
        yield _removable(
            "own code",
            own,
            f"One line outside the environments and the network takes {percent(own)} of the time: "
            f"{short(line['place'])}.",
            "Do that work less often, or outside the training loop.",
        )


def _of_the_network(run: Record) -> Iterator[Cause]:
    network = run["network"]
    if network.get("device") == "cuda" and network["parameters"] < _SMALL_NETWORK and not network["convolutions"]:
        share = (run["phases"]["inference"] + run["phases"]["learning"]) / run["seconds"]
        yield Cause(
            "small network on a GPU",
            share / 2,
            f"A network of only {network['parameters']:,} parameters runs on a GPU, and takes {percent(share)} of the "
            "time. At that size, launches and copies usually cost more than the arithmetic.",
            "Try the CPU, with device='cpu' or CUDA_VISIBLE_DEVICES= before the command.",
        )


def _of_the_memory(system: Record) -> Iterator[Cause]:
    growth, available = system["memory_growth_bytes_per_second"], system["available_bytes"]
    if growth > _LEAST_GROWTH and available and available / growth < 3600 * _HOURS_TO_FULL:
        yield Cause(
            "memory",
            ALARM,
            f"Memory grows by {growth / 1e6:.0f} MB a second. At that rate the machine's is predicted to be full in "
            f"{available / growth / 60:.0f} minutes.",
            "Unless this is a replay buffer that is filling up, look for a list that keeps observations or tensors.",
        )


def causes(run: Record, system: Record) -> list[Cause]:
    """The machine's come first, since they inflate the phases by which the others are judged."""
    cores = min(system["cores"], system["quota_cores"] or math.inf)
    others = [*_of_the_vector(run, cores), *_of_the_phases(run), *_of_the_network(run), *_of_the_memory(system)]
    found = [*_of_the_machine(run, system), *sorted(others, key=lambda one: -one.share)]
    return [one for one in found if one.share >= ALARM]
