"""What `prl advise` and `make modes` share: a problem's options, modes to run it in, and the ratio of their speeds."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from prl.measuring.estimates import FEWEST, speedup
from prl.statistics import Estimate

# With only two launches, an interval that holds for many modes would reach from 0 to 1e20.
FEWEST_LAUNCHES = FEWEST
MODE_OPTIONS = ("--collect", "--inference", "--agreement", "--schedule", "--record", "--progress")
TABULAR = ("q-learning", "sarsa")
PLACES = {"threads": "threads", "processes": "processes", "mpi": "MPI ranks"}
# With --network, each worker has an interpreter with PyTorch, which takes about this much memory and time to start.
INTERPRETER_BYTES = 0.23e9
INTERPRETER_START_SECONDS = 2.0


@dataclass(frozen=True)
class Form:
    """What several workers do, and what that means for what is learned."""

    workers: str
    options: str
    meaning: str


SYNCHRONOUS, PIPELINED, ASYNCHRONOUS, ALL_REDUCE = FORMS = (
    Form("synchronous", "", "worker 0 learns as well, what the serial code does"),
    Form(
        "pipelined",
        "--schedule pipelined",
        "while worker 0 learns from the round before: parameters that act are one round old",
    ),
    Form(
        "asynchronous", "--schedule free-running", "beside a learner that takes what comes, from parameters of any age"
    ),
    Form("all-reduce", "--agreement all-reduce", "gradients are summed: what the serial code does with as many shards"),
)


@dataclass(frozen=True)
class Mode:
    label: str
    options: str


def form_options(place: str, form: Form) -> str:
    """The options of a form in that place. Processes and MPI ranks let prl choose the way of their all-reduce."""
    if form == ALL_REDUCE and place in ("processes", "mpi"):
        return f"{form.options} --all-reduce auto"
    return form.options


def mode_of(workers: int, place: str, form: Form) -> Mode:
    options = f"--collect {place} --workers {workers} {form_options(place, form)}"
    return Mode(f"{workers} {PLACES[place]}, {form.workers}", options.strip())


def value_of(option: str, problem: Sequence[str]) -> str | None:
    words = [part for word in problem for part in (word.split("=", 1) if word.startswith("--") else [word])]
    return words[words.index(option) + 1] if option in words[:-1] else None


def network_name(configuration: Mapping[str, Any]) -> str:
    """A record's --network as FILE:CALLABLE, without its folder. It is empty for prl's own networks."""
    return str(configuration.get("network", "")).removeprefix("py:").rpartition("/")[2]


def worker_counts(given: str) -> list[int]:
    """Parses the list of --workers. Raises ValueError."""
    counts = [int(word) if word.strip().isdecimal() else 0 for word in given.split(",")]
    if min(counts) < 2:
        raise ValueError(f"--workers is '{given}': give whole numbers from 2, like 2,8")
    return sorted(set(counts))


def times_as_fast(speeds: Sequence[float], others: Sequence[float], run: int) -> Estimate:
    """The speedup over `others`, with an interval that holds for all `run` modes at once (Bonferroni)."""
    ratio = speedup(speeds, others, max(1, run - 1))
    return ratio if ratio.n >= FEWEST_LAUNCHES else Estimate(ratio.value, math.nan, math.nan, ratio.n)
