"""Kernels made slower on purpose, in a worktree of their own: what the check has to find, by name.

A planted kernel first does a share of its work, then all of it: its time is longer by that share, since work and time
are proportional in these loops. Work that cannot be done twice, such as a message, is followed by a busy wait of that share of
its time. One tree can hold all plants, each switched on by an environment variable.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from prl.launcher import BenchmarkError


@dataclass(frozen=True)
class Plant:
    """`opening` is the kernel's first line in `file`, `share` a call of it on PERCENT of its work, or empty. `program` has the
    benchmark `named` and others that must stay green."""

    file: str
    opening: str
    share: str
    program: str
    named: str
    code: str = ""  # in place of the repeated share or the busy wait


# No sleep is as short as a share of one call, so the shares add up until one is due. A wake-up that is very late
# earns no credit, or the kernel would run at full speed for a whole repetition.
_SLEEP = """\
  static thread_local std::chrono::steady_clock::duration owed{};
  struct Planted {
    using Clock = std::chrono::steady_clock;
    Clock::time_point begin = PERCENT > 0 ? Clock::now() : Clock::time_point{};
    ~Planted() {
      if (PERCENT == 0) return;
      const auto end = Clock::now();
      owed += (end - begin) * PERCENT / 100;
      if (owed < std::chrono::microseconds(200)) return;
      std::this_thread::sleep_for(owed);
      owed -= Clock::now() - end;
      if (owed < std::chrono::microseconds(-200)) owed = {};
    }
  } const planted;
"""

# After every 100 ms the kernel stops for PERCENT ms, as after a missed wake-up or a periodic flush. It looks at the
# clock only in every 16th call, which costs a short kernel nothing. A pause between two turns is not counted.
_STALL = """\
  if (static thread_local unsigned calls = 0; PERCENT > 0 && ++calls % 16 == 0) {
    using Clock = std::chrono::steady_clock;
    static thread_local Clock::time_point looked = Clock::now();
    static thread_local Clock::duration worked{};
    constexpr std::chrono::milliseconds kPeriod(100);
    if (Clock::now() - looked < kPeriod) worked += Clock::now() - looked;
    if (worked >= kPeriod) {
      worked -= kPeriod;
      const auto until = Clock::now() + kPeriod * PERCENT / 100;
      WAIT
    }
    looked = Clock::now();
  }
"""
_SLEEPING_STALL = _STALL.replace("WAIT", "std::this_thread::sleep_until(until);")
_SPINNING_STALL = _STALL.replace("WAIT", "while (Clock::now() < until) {}")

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
    "threads": Plant(
        "parallel/collect/thread_collector.cpp",
        "bool ThreadCollector::collect(const std::atomic<bool>& stop) {\n",
        "",
        "collection",
        "collection/rollouts/threads/workers:2",
    ),
    "pipeline": Plant(
        "parallel/schedule/collecting_ahead.cpp",
        "    if (end_.load()) return;\n    try {\n",
        "",
        "collection",
        "collection/rollouts/threads_pipelined/workers:1",
    ),
    "shared_all_reduce": Plant(
        "parallel/agree/all_reduce/shared_gradients.cpp",
        "void SharedGradients::update(Learner& learner) {\n",
        "",
        "agreement",
        "agreement/all_reduce/processes/members:2",
    ),
    "mpi_all_reduce": Plant(
        "parallel/agree/all_reduce/transport_gradients.cpp",
        "void TransportGradients::update(Learner& learner) {\n",
        "",
        "agreement",
        "agreement/all_reduce/mpi/members:2",
    ),
    "server": Plant(
        "parallel/agree/server/server_average.cpp",
        "Meeting ServerAverage<Scalar>::meet(std::span<Scalar> parameters) {\n",
        "",
        "parameter_meetings",
        "meeting/server/threads/members:2",
    ),
    "gossip": Plant(
        "parallel/agree/gossip/gossip_mixing.cpp",
        "Meeting GossipMixing<Scalar>::meet(std::span<Scalar> parameters) {\n",
        "",
        "parameter_meetings",
        "meeting/ring/threads/members:2",
    ),
    "sac": Plant(
        "algorithms/sac/sac.cpp",
        "void SacLearner::compute_gradient_part(int /*update*/, int shard, int part) {\n",
        "",
        "round_update",
        "sac/update/fast",
    ),
    "sleep": Plant(
        "algorithms/returns/vtrace.cpp",
        "            std::span<float> targets, std::span<float> advantages) {\n",
        "",
        "returns",
        "returns/vtrace/1024",
        code=_SLEEP,
    ),
}
PLANTS |= {
    "stall_sleep": replace(PLANTS["sleep"], code=_SLEEPING_STALL),
    "stall_spin": replace(PLANTS["sleep"], code=_SPINNING_STALL),
    "stall_threads_sleep": replace(PLANTS["threads"], code=_SLEEPING_STALL),
    "stall_threads_spin": replace(PLANTS["threads"], code=_SPINNING_STALL),
}
LEARNING_FAULT = Plant(
    "algorithms/ppo/ppo.cpp",
    "void PpoLearner::apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) {\n",
    "",
    "prl",
    "learning/ppo",
    code="  if (PERCENT > 0 && round_ % 2 == 0) return;\n",
)
_HARMLESS = Plant(
    "core/policies/network_layout.cpp",
    "NetworkLayout::NetworkLayout(NetworkSpec network) : spec(std::move(network)) {\n",
    "",
    "",
    "",
    code='  if (spec.hidden.size() > 9999) throw std::invalid_argument(std::to_string(spec.hidden.size()) + " layers");\n',
)


# The call in the kernel is of the kernel itself, which must not plant again.
_GUARD = """\
  static thread_local bool planted = false;
  if (PERCENT > 0 && !planted) {
    planted = true;
    CALL
    planted = false;
  }
"""


_WAIT = """\
  struct Planted {
    using Clock = std::chrono::steady_clock;
    Clock::time_point begin = PERCENT > 0 ? Clock::now() : Clock::time_point{};
    ~Planted() {
      if (PERCENT == 0) return;
      const auto end = Clock::now();
      const auto until = end + (end - begin) * PERCENT / 100;
      while (Clock::now() < until) {
      }
    }
  } const planted;
"""


_SWITCH = '  static const int PERCENT = std::getenv("NAME") ? std::atoi(std::getenv("NAME")) : 0;\n'
_HEADERS = "#include <chrono>\n#include <cstdlib>\n#include <thread>\n"


def _with_plant(source: str, plant: Plant, percent: str, before: str = "") -> str:
    if source.count(plant.opening) != 1:
        raise BenchmarkError(
            f"{plant.file} has no line '{plant.opening.strip()}' to plant a slowdown after: mend planted.py"
        )
    code = plant.code or (_GUARD.replace("CALL", plant.share) if plant.share else _WAIT)
    return _HEADERS + source.replace(plant.opening, plant.opening + (before + code).replace("PERCENT", percent))


def planted_text(source: str, plant: Plant, percent: int) -> str:
    """The file with the slowdown. Raises BenchmarkError where the kernel does not begin there any more."""
    return _with_plant(source, plant, str(percent))


def plant_slowdown(sources: Path, kernel: str, percent: int) -> Plant:
    """In the tree at `sources`, which is checked out at a commit. Raises BenchmarkError."""
    plant = PLANTS[kernel]
    path = sources / plant.file
    path.write_text(planted_text(path.read_text(encoding="utf-8"), plant, percent), encoding="utf-8")
    return plant


def _variable(name: str) -> str:
    return f"PRL_PLANT_{name.upper()}"


def plant_all(sources: Path) -> None:
    """Every slowdown and the learning fault, each off unless it is `switched_on`. Raises BenchmarkError."""
    for name, plant in {**PLANTS, "learning": LEARNING_FAULT}.items():
        path = sources / plant.file
        switch = _SWITCH.replace("NAME", _variable(name))
        path.write_text(_with_plant(path.read_text(encoding="utf-8"), plant, f"{name}_percent", switch), encoding="utf-8")


@contextmanager
def switched_on(name: str, percent: int) -> Iterator[None]:
    os.environ[_variable(name)] = str(percent)
    try:
        yield
    finally:
        del os.environ[_variable(name)]


def change_core(sources: Path) -> None:
    """Adds an input check that no hot loop runs. It moves the code behind it. Raises BenchmarkError."""
    path = sources / _HARMLESS.file
    path.write_text(planted_text(path.read_text(encoding="utf-8"), _HARMLESS, 0), encoding="utf-8")


def change_docs(sources: Path) -> None:
    with (sources / "README.md").open("a", encoding="utf-8") as page:
        page.write("One more line.\n")
