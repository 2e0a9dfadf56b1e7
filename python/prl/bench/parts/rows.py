"""The benchmarks behind each question of the page."""

from __future__ import annotations

from itertools import product
from typing import NamedTuple

FILTER = "parts"

# The endings of the rows' names, by the mode's name on the page.
TRANSPORTS = {"threads": "threads/bytes:{}", "processes": "processes/bytes:{}", "MPI": "mpi/bytes:{}/ranks:2"}
ROUND_TRIP_BYTES = tuple(16**power for power in range(6))
STREAM_BYTES = tuple(1024 * 16**power for power in range(4))
MEGABYTE = 2**20
WRITE_AND_READ_MEGABYTE = f"transport/write_and_read/bytes:{MEGABYTE}"

LIBRARY_ALL_REDUCE = "mpi_library"
ALL_REDUCES = {
    "threads": "threads",
    "processes": "processes",
    "mpi_shared_memory": "MPI ranks, shared memory",
    "mpi": "MPI messages, direct",
    "mpi_ring": "MPI messages, ring",
    "mpi_halving_doubling": "MPI messages, halving and doubling",
    "mpi_library_halves": "MPI's reduce-scatter and all-gather",
}
GRADIENTS = {"/floats:9000": "9,000 floats", "": "135,000 floats", "/floats:1690000": "1,690,000 floats"}

PARALLEL_MODES = {"threads": "threads", "processes": "processes", "mpi": "MPI"}
STEP_MICROSECONDS = (0.1, 0.3, 1, 3, 10, 100)

TEAM_WORK = {
    "team/rollouts/steps:5": "rollouts of 5 steps",
    "team/rollouts/steps:128": "rollouts of 128 steps",
    "team/update/tuned": "one 64x64 update",
    "team/update/sb3": "one 256x256 update",
}

UPDATES = {"tuned": "64x64", "sb3": "256x256"}
_LAYERS = {
    "ppo_64": "PPO, 64 units",
    "ppo_256": "PPO, 256 units",
    "sac_256": "SAC, 256 units",
    "cnn_first": "CNN, first layer",
    "cnn_second": "CNN, second layer",
    "cnn_third": "CNN, third layer",
    "cnn_dense": "CNN, dense layer",
}
_PASSES = {"forward": "forward", "weight_gradient": "weight gradient"}
PRODUCTS = {f"{layer}/{kind}": f"{_LAYERS[layer]}: {_PASSES[kind]}" for layer, kind in product(_LAYERS, _PASSES)}
PEAK = "limit/multiply_add/threads:1"

BUSY_PLAIN = "plain/busy:500us"

BUILT_IN_ENVIRONMENTS = ("CartPole-v1", "Pendulum-v1")
HALF_CHEETAH = "simulator/step/HalfCheetah-v5/environments:8/workers:1/sync:256"
PYTHON_ENVIRONMENTS = ("CartPole-v1", "LunarLander-v3")


def message(pattern: str, mode: str, size: int) -> str:
    return f"transport/{pattern}/{TRANSPORTS[mode].format(size)}"


def write_and_read(gradient: str) -> str:
    return f"agreement/write_and_read/mpi{gradient}/members:2"


def observed(environment: str, scalar: str, count: int) -> str:
    return f"environment/observed/{environment}/{scalar}/environments:{count}"


def python_rollouts(environment: str) -> str:
    return f"simulator/collect/gym:{environment}/environments:8"


class Stepping(NamedTuple):
    environment: str
    kind: str
    batch: int
    row: str
    bare_loop: str = ""


STEPPING = (
    *(
        Stepping(name, "built in, float32", count, observed(name, "float", count))
        for name, count in product(BUILT_IN_ENVIRONMENTS, (16, 4096))
    ),
    Stepping("CartPole-v1", "built in, float64", 4096, observed("CartPole-v1", "double", 4096)),
    Stepping("HalfCheetah-v5", "MuJoCo, beside prl's model", 8, HALF_CHEETAH, "simulator/bare/HalfCheetah-v5"),
    Stepping("HalfCheetah-v5", "MuJoCo, beside Gymnasium's", 8, HALF_CHEETAH, "simulator/plain_model/HalfCheetah-v5"),
    *(
        Stepping(f"gym:{name}", "Python, with a policy", 8, python_rollouts(name), f"simulator/bare/gym:{name}")
        for name in PYTHON_ENVIRONMENTS
    ),
)
# Stored samples that lack those rows have these.
STEPPING_WITHOUT_OBSERVATIONS = (
    *(
        Stepping(
            name,
            "built in, no observations",
            1024,
            f"environment/step/{name}/float/environments:1024",
            f"limit/stepping/{name}/environments:1024/threads:1",
        )
        for name in BUILT_IN_ENVIRONMENTS
    ),
    Stepping("HalfCheetah-v5", "MuJoCo", 8, HALF_CHEETAH, "simulator/bare/HalfCheetah-v5"),
    *(
        Stepping(
            f"gym:{name}",
            "Python, a request for each step",
            8,
            f"simulator/step/gym:{name}/environments:8/workers:1/sync:256",
            f"simulator/bare/gym:{name}",
        )
        for name in PYTHON_ENVIRONMENTS
    ),
)


def all_reduce(kind: str, gradient: str) -> str:
    return f"agreement/all_reduce/{kind}{gradient}/members:2"


def _with_workers(mode: str) -> str:
    return f"{mode}/workers:{1 if mode == 'serial' else 2}"


def costly_round(mode: str, microseconds: float) -> str:
    return f"a2c/step_cost/{_with_workers(mode)}/busy:{microseconds:g}us"


def update(preset: str, backpropagation: str) -> str:
    return f"ppo/update/{preset}/{backpropagation}/threads:1"


def plain_round(mode: str, program: str) -> str:
    return f"plain_ppo/{_with_workers(mode)}/{program}"


BUSY_SERIAL_ROUND = plain_round("serial", BUSY_PLAIN)


def all_names() -> set[str]:
    modes = ("serial", *PARALLEL_MODES)
    names = {PEAK, WRITE_AND_READ_MEGABYTE}
    names.update(message("round_trip", *row) for row in product(TRANSPORTS, ROUND_TRIP_BYTES))
    names.update(message("stream", *row) for row in product(TRANSPORTS, STREAM_BYTES))
    names.update(map(write_and_read, GRADIENTS))
    names.update(all_reduce(*row) for row in product((LIBRARY_ALL_REDUCE, *ALL_REDUCES), GRADIENTS))
    names.update(costly_round(*row) for row in product(modes, STEP_MICROSECONDS))
    names.update(f"{work}/{threads}" for work, threads in product(TEAM_WORK, ("serial", "prl", "onetbb")))
    names.update(update(*row) for row in product(UPDATES, ("flat", "autograd")))
    names.update(f"product/{name}/{library}" for name, library in product(PRODUCTS, ("prl", "libtorch")))
    names.update(plain_round(*row) for row in product(modes, ("plain", "prl", BUSY_PLAIN)))
    names.update(name for line in STEPPING for name in (line.row, line.bare_loop) if name)
    return names
