"""The one list of parallel modes, and what the commands that race them share.

The grid, the scaling curve and `prl reproduce --env` all take their rows from MODES.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

# With only two launches, an interval that holds for many modes would reach from 0 to 1e20.
FEWEST_LAUNCHES = 3
MODE_OPTIONS = ("--collect", "--inference", "--agreement", "--schedule", "--record", "--progress")
TABULAR = ("q-learning", "sarsa")
PLACES = {"threads": "threads", "processes": "processes", "mpi": "MPI ranks"}
# With --network, each worker has an interpreter with PyTorch, which takes about this much memory and time to start.
INTERPRETER_BYTES = 0.23e9
INTERPRETER_START_SECONDS = 2.0
_RECORDED_SCHEDULES = {"lock-step": "sync", "free-running": "async"}


@dataclass(frozen=True)
class Form:
    """What several workers do, and what that means for what is learned."""

    workers: str
    options: str
    meaning: str

    @property
    def all_reduces(self) -> bool:
        return "--agreement all-reduce" in self.options

    @property
    def overlaps(self) -> bool:
        """Whether a central learner works beside the workers, and so needs a core of its own."""
        return "--schedule" in self.options and "--agreement" not in self.options

    @property
    def needs_equal_shares(self) -> bool:
        """Whether the number of workers must divide that of the environments."""
        return "--agreement" in self.options or "--schedule async" in self.options


SYNCHRONOUS, PIPELINED, ASYNCHRONOUS, ALL_REDUCE = FORMS = (
    Form("synchronous", "", "worker 0 learns as well, what the serial code does"),
    Form(
        "pipelined",
        "--schedule pipelined",
        "while worker 0 learns from the round before: parameters that act are one round old",
    ),
    Form("asynchronous", "--schedule async", "beside a learner that takes what comes, from parameters of any age"),
    Form("all-reduce", "--agreement all-reduce", "gradients are summed: what the serial code does with as many shards"),
)
MESSAGES = Form("all-reduce-messages", "--agreement all-reduce", "gradients cross in MPI messages, as between hosts")
BY_NETWORK = Form("learner-threads", "--learner-threads 2 --shards 1", "two threads share each update")


def form_options(place: str, form: Form) -> str:
    """The options of a form in that place. Processes and MPI ranks let prl choose the way of their all-reduce."""
    if form == ALL_REDUCE and place in ("processes", "mpi"):
        return f"{form.options} --all-reduce auto"
    return form.options


def is_tabular(algorithm: str) -> bool:
    """Whether this value of --algorithm, in any of its spellings, learns a table."""
    return re.sub(r"[-_ ]", "", algorithm.lower()) in (name.replace("-", "") for name in TABULAR)


@dataclass(frozen=True)
class _Row:
    """A row of MODES. Its name is part of the names of cells and records, so it never changes."""

    name: str
    label: str
    place: str
    form: Form
    lists: tuple[str, ...] = ()  # the lists of a study's key `modes` that have it, beside "all"
    spares_a_core: bool = False  # it has one worker less, so that its learner has a core

    @property
    def options(self) -> dict[str, str]:
        """The options of `prl train`, without the number of workers."""
        words = ["--collect", self.place, *form_options(self.place, self.form).split()]
        return {name.removeprefix("--"): value for name, value in zip(words[::2], words[1::2], strict=True)}


# Users' study files name these lists, so their modes must not change.
_GRID = ("grid",)
_BOTH = ("grid", "curve")
MODES = (
    _Row("threads", "threads", "threads", SYNCHRONOUS, _BOTH),
    _Row("processes", "processes", "processes", SYNCHRONOUS, _GRID),
    _Row("mpi", "MPI", "mpi", SYNCHRONOUS, _GRID),
    _Row("threads-all-reduce", "all-reduce threads", "threads", ALL_REDUCE, _BOTH),
    _Row("processes-all-reduce", "all-reduce processes", "processes", ALL_REDUCE, _GRID),
    _Row("mpi-all-reduce", "all-reduce MPI", "mpi", ALL_REDUCE, _BOTH),
    _Row("mpi-messages", "all-reduce MPI messages", "mpi", MESSAGES, _GRID),
    _Row("learner-threads", "learner threads", "threads", BY_NETWORK, _GRID),
    _Row("processes-learner-threads", "processes with learner threads", "processes", BY_NETWORK),
    _Row("fitted-pipeline", "pipelined, one worker fewer", "threads", PIPELINED, _BOTH, spares_a_core=True),
    _Row("pipelined", "pipelined threads", "threads", PIPELINED, _GRID),
    _Row("processes-pipelined", "pipelined processes", "processes", PIPELINED),
    _Row("mpi-pipelined", "pipelined MPI", "mpi", PIPELINED),
    _Row("asynchronous", "asynchronous threads", "threads", ASYNCHRONOUS, _GRID),
    _Row("processes-asynchronous", "asynchronous processes", "processes", ASYNCHRONOUS),
    _Row("mpi-asynchronous", "asynchronous MPI", "mpi", ASYNCHRONOUS),
)
ALL_ON_GPU_LABEL = "all on GPU"  # --collect gpu
GPU_LEARNER_LABEL = "GPU learner"  # --device cuda
# The five modes by their names in benchmarks. The other rows of MODES are their variants.
FIVE_MODES = {"serial": "serial", "threads": "threads", "processes": "processes", "mpi": "MPI", "gpu": ALL_ON_GPU_LABEL}


def option_value(recorded: str) -> str:
    """A mode's choice as `prl train` takes it. Records and `prl list --json` have other words for two schedules."""
    return _RECORDED_SCHEDULES.get(recorded, recorded)


def with_usual_spelling(text: str) -> str:
    """A stored command or its options, with the schedule as `prl train` takes it."""
    return re.sub(r"(?<=--schedule[ =])[\w-]+", lambda found: option_value(found[0]), text)


# The rows of MODES that are not timed as ALGORITHM/round/PLACE_ENDING. A round with mpi_split sends messages.
_OTHER_BENCHMARKS = {
    "mpi-all-reduce": "agreement/update/mpi_shared_memory",
    "learner-threads": "ppo/end_to_end/tuned/environments:16/cores:2",
    "processes-learner-threads": "",
    "fitted-pipeline": "",
}
_ENDINGS = {PIPELINED: "_pipelined", ASYNCHRONOUS: "_free", ALL_REDUCE: "_split", MESSAGES: "_split"}


def flags_and_benchmarks() -> dict[str, tuple[str, str]]:
    """Maps each mode's name to its flags for two cores and its benchmarks' prefix. The five modes come first."""
    modes = {name: (f"--collect {place}", f"ppo/round/{place}") for place, name in FIVE_MODES.items()}
    modes[GPU_LEARNER_LABEL] = "--device cuda", "ppo/round/gpu_learner"
    for row in MODES:
        flags = flags_of(2 - row.spares_a_core, row.place, row.form)
        whole_round = f"ppo/round/{row.place}{_ENDINGS.get(row.form, '')}"
        modes[row.label] = flags, _OTHER_BENCHMARKS.get(row.name, whole_round)
    return modes | {"auto": ("--workers auto", "ppo/round/auto")}


def names_table() -> str:
    """The Markdown table of the modes in docs/modes.md."""
    lines = ["| name | flags of `prl train` | benchmark name |", "| --- | --- | --- |"]
    for name, (flags, benchmark) in flags_and_benchmarks().items():
        shown = f"**{name}**" if name in FIVE_MODES.values() else name
        timed = f"`{benchmark}`" if benchmark else "none"
        lines.append(f"| {shown} | `{flags}` | {timed} |")
    return "\n".join(lines) + "\n"


def flags_of(workers: int, place: str, form: Form) -> str:
    return f"--collect {place} --workers {workers} {form_options(place, form)}".strip()


def network_name(configuration: Mapping[str, Any]) -> str:
    """A record's --network as FILE:CALLABLE, without its folder. It is empty for prl's own networks."""
    return str(configuration.get("network", "")).removeprefix("py:").rpartition("/")[2]


def worker_counts(given: str, fewest: int = 2) -> list[int]:
    """Parses the list of --workers. Raises ValueError."""
    counts = [int(word) if word.strip().isdecimal() else 0 for word in given.split(",")]
    if min(counts) < fewest:
        raise ValueError(f"--workers is '{given}': give whole numbers from {fewest}, like 2,8")
    return sorted(set(counts))
