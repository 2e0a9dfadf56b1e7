"""The benchmarks behind each question of the page."""

from __future__ import annotations

from itertools import product

FILTER = "parts"

# The endings of the rows' names, by the mode's name on the page.
TRANSPORTS = {"threads": "threads/bytes:{}", "processes": "processes/bytes:{}", "MPI": "mpi/bytes:{}/ranks:2"}
ROUND_TRIP_BYTES = tuple(16**power for power in range(6))
STREAM_BYTES = tuple(1024 * 16**power for power in range(4))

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

PYTHON_ENVIRONMENTS = ("CartPole-v1", "LunarLander-v3")
_BUILT_IN = "environment/step/{}/float/environments:1024", "limit/stepping/{}/environments:1024/threads:1"
_SIMULATOR = "simulator/step/{}/environments:8/workers:1/sync:256", "simulator/bare/{}"
# Each has its kind, its name, and the patterns of prl's row and of the bare loop's.
ENVIRONMENTS = (
    ("built in", "CartPole-v1", _BUILT_IN),
    ("built in", "Pendulum-v1", _BUILT_IN),
    ("MuJoCo", "HalfCheetah-v5", _SIMULATOR),
    *(("Python", f"gym:{name}", _SIMULATOR) for name in PYTHON_ENVIRONMENTS),
)


def message(pattern: str, mode: str, size: int) -> str:
    return f"transport/{pattern}/{TRANSPORTS[mode].format(size)}"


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


def all_names() -> set[str]:
    modes = ("serial", *PARALLEL_MODES)
    names = {PEAK}
    names.update(message("round_trip", *row) for row in product(TRANSPORTS, ROUND_TRIP_BYTES))
    names.update(message("stream", *row) for row in product(TRANSPORTS, STREAM_BYTES))
    names.update(all_reduce(*row) for row in product((LIBRARY_ALL_REDUCE, *ALL_REDUCES), GRADIENTS))
    names.update(costly_round(*row) for row in product(modes, STEP_MICROSECONDS))
    names.update(f"{work}/{threads}" for work, threads in product(TEAM_WORK, ("serial", "prl", "onetbb")))
    names.update(update(*row) for row in product(UPDATES, ("flat", "autograd")))
    names.update(f"product/{name}/{library}" for name, library in product(PRODUCTS, ("prl", "libtorch")))
    names.update(plain_round(*row) for row in product(modes, ("plain", "prl")))
    for _, name, patterns in ENVIRONMENTS:
        names.update(pattern.format(name) for pattern in patterns)
    return names
