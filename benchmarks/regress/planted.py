"""Kernels made slower on purpose, in a worktree of their own: what the check has to find, by name.

A planted kernel first does a share of its work, then all of it: its time is longer by that share, since work and time
are proportional in these loops. Work that cannot be done twice, such as a message, is followed by a busy wait of that share of
its time.
"""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from benchmarks.programs import BenchmarkError


@dataclass(frozen=True)
class Plant:
    """`opening` is the kernel's first line in `file`, `share` a call of it on PERCENT of its work, or empty. `program` has the
    benchmark `named` and others that must stay green."""

    file: str
    opening: str
    share: str
    program: str
    named: str


PLANTS = {
    "gae": Plant(
        "algorithms/returns/generalised_advantage.cpp",
        "                           std::span<float> advantages, std::span<float> returns) {\n",
        "generalised_advantage(trajectory, steps * PERCENT / 100, gamma, lambda, advantages, returns);",
        "returns",
        "returns/gae/1024",
    ),
    "adam": Plant(
        "algorithms/optimisers/adam.cpp",
        "                float learning_rate) {\n",
        "step({range.begin, range.begin + range.size() * PERCENT / 100}, parameters, gradient, scale, learning_rate);",
        "shared_steps",
        "step/own/adam",
    ),
    "collector": Plant(
        "parallel/collect/process_collector.cpp",
        "bool ProcessCollector::collect(const std::atomic<bool>& stop) {\n",
        "",
        "collection",
        "collection/weights/unchanged/processes/workers:2",
    ),
    "mpi": Plant(
        "parallel/transport/mpi/mpi_transport.cpp",
        "std::span<const Incoming> in, Purpose purpose) {\n",
        "",
        "transport",
        "transport/round_trip/mpi/bytes:65536/ranks:2",
    ),
    "bridge": Plant(
        "envs/external/python_host.cpp",
        "std::string PythonHost::ask(char request, std::uint64_t& progress, const std::atomic<bool>& stop) {\n",
        "",
        "simulator_stepping",
        "simulator/step/gym:CartPole-v1/environments:8/workers:1/sync:1",
    ),
}


# The call in the kernel is of the kernel itself, which must not plant again.
_GUARD = """\
  static thread_local bool planted = false;
  if (!planted) {
    planted = true;
    CALL
    planted = false;
  }
"""


_WAIT = """\
  struct Planted {
    std::chrono::steady_clock::time_point begin = std::chrono::steady_clock::now();
    ~Planted() {
      const auto end = std::chrono::steady_clock::now();
      const auto until = end + (end - begin) * PERCENT / 100;
      while (std::chrono::steady_clock::now() < until) {
      }
    }
  } const planted;
"""


def planted_text(source: str, plant: Plant, percent: int) -> str:
    """The file with the slowdown. Raises BenchmarkError where the kernel does not begin there any more."""
    if source.count(plant.opening) != 1:
        raise BenchmarkError(
            f"{plant.file} has no line '{plant.opening.strip()}' to plant a slowdown after: mend planted.py"
        )
    if not plant.share:
        return "#include <chrono>\n" + source.replace(plant.opening, plant.opening + _WAIT.replace("PERCENT", str(percent)))
    guard = _GUARD.replace("CALL", plant.share.replace("PERCENT", str(percent)))
    return source.replace(plant.opening, plant.opening + guard)


def plant_slowdown(sources: Path, kernel: str, percent: int) -> Plant:
    """In the tree at `sources`, which is checked out at a commit. Raises BenchmarkError."""
    plant = PLANTS[kernel]
    path = sources / plant.file
    path.write_text(planted_text(path.read_text(encoding="utf-8"), plant, percent), encoding="utf-8")
    return plant
