"""Short runs of `prl train`, whose records say what each part costs in a training."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from prl.bench.parts import rows
from prl.bench.programs import mpirun
from prl.launcher import OUTPUT, BenchmarkError, run_for_document

Record = Mapping[str, Any]

_COMMON = "--warmup-rounds 1 --evaluate-every 0 --final-episodes 0 --progress none"
_TIMEOUT_SECONDS = 120.0


@dataclass(frozen=True)
class Training:
    """`seconds` reads the cost of one unit of the benchmark's rate, such as one step, from the training's record."""

    part: str
    benchmark: str
    options: str
    seconds: Callable[[Record], float]
    write_and_read: str = ""  # the row whose time the benchmark includes, although the record counts it elsewhere
    why_faster: str = ""  # selects the page's reason if the training takes under half of the benchmark's time
    units: float = 1.0  # that the page shows together

    @property
    def name(self) -> str:
        return f"training/{self.benchmark}"


def _delivery_of_a_byte(record: Record) -> float:
    weights = record["communication"]["weights"]
    return float(weights["mean_delivery_seconds"] * weights["messages"] / weights["bytes"])


def _all_reduce(record: Record) -> float:
    accounting = record["accounting"]
    share = accounting["shares"]["transfer"] + accounting["shares"]["synchronisation"]
    return float(share * accounting["window_seconds"] / record["counts"]["updates"])


def _environment_step(record: Record) -> float:
    (thread,) = record["accounting"]["threads"]
    return float((thread["environments"] + thread["resets"]) / record["counts"]["environment_steps"])


def _phase_over(phase: str, count: str) -> Callable[[Record], float]:
    return lambda record: float(record["seconds"][phase] / record["counts"][count])


def _trainings() -> Iterator[Training]:
    ranks = "--collect mpi --workers 2"
    yield Training(
        "1 MB between MPI ranks",
        rows.message("round_trip", "MPI", rows.MEGABYTE),
        f"--env Pendulum-v1 --preset sb3 --hidden 360,360 --steps-per-round 64 --epochs 1 --rounds 100 {ranks}",
        _delivery_of_a_byte,
        rows.WRITE_AND_READ_MEGABYTE,
        "huge pages",
        units=1e6,
    )
    # The networks have as many parameters as rows.GRADIENTS, within 1 %.
    wide = "--preset sb3 --hidden 916,916 --uniform-initialisation true --steps-per-round 128"
    networks = ("--preset tuned --rounds 10", "--preset sb3 --rounds 1", f"{wide} --rounds 1")
    for (gradient, size), network in zip(rows.GRADIENTS.items(), networks, strict=True):
        options = f"--env Pendulum-v1 {network} {ranks} --agreement all-reduce --all-reduce"
        local = rows.write_and_read(gradient)
        part = f"an all-reduce of {size}"
        shared, direct = (rows.all_reduce(kind, gradient) for kind in ("mpi_shared_memory", "mpi"))
        yield Training(f"{part} in shared memory", shared, f"{options} shared-memory", _all_reduce, local, "read later")
        yield Training(f"{part} by messages", direct, f"{options} direct", _all_reduce, local)
    options = "--env CartPole-v1 --preset fast --steps-per-round 2048 --rounds 100 --collect threads --workers 2"
    part = "rollouts of 128 steps on two threads"
    yield Training(part, "team/rollouts/steps:128/prl", options, _phase_over("collect", "rounds"))
    for preset, size in rows.UPDATES.items():
        options = f"--env Pendulum-v1 --preset {preset} --rounds 2"
        yield Training(f"one {size} update", rows.update(preset, "flat"), options, _phase_over("learn", "updates"))
    for name in rows.BUILT_IN_ENVIRONMENTS:
        options = f"--env {name} --preset fast --envs 16 --rounds 30"
        yield Training(f"a step of {name}", rows.observed(name, "float", 16), options, _environment_step)
    short = "--preset tuned --envs 8 --epochs 1 --rounds 3"
    yield Training("a step of HalfCheetah-v5", rows.HALF_CHEETAH, f"--env HalfCheetah-v5 {short}", _environment_step)
    for name in rows.PYTHON_ENVIRONMENTS:
        seconds = _phase_over("collect", "environment_steps")
        yield Training(f"a step of gym:{name}", rows.python_rollouts(name), f"--env gym:{name} {short}", seconds)


TRAININGS = tuple(_trainings())


def result_of(training: Training, prl: Path) -> dict[str, Any]:
    """Runs the training, and returns its part's cost in Google Benchmark's form."""
    launcher = mpirun(2, prl) if "--collect mpi" in training.options else []
    command = [*launcher, str(prl), "train", *f"{training.options} {_COMMON}".split(), "--record", OUTPUT]
    result = {"name": training.name, "run_type": "iteration", "time_unit": "s", "command": training.options}
    try:
        seconds = training.seconds(run_for_document("prl train", command, _TIMEOUT_SECONDS))
    except BenchmarkError as error:
        return result | {"error_occurred": True, "error_message": str(error), "real_time": 0.0}
    return result | {"iterations": 1, "real_time": seconds, "cpu_time": seconds, "units/s": 1 / seconds}
