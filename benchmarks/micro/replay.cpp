// The replay of transitions of CartPole-v1's size, 4 floats an observation.
//
//   replay/add/uniform|prioritised/capacity:N              one transition into a full replay
//   replay/sample/uniform|prioritised/capacity:N/batch:B   a batch drawn, weighted where it has priorities, and gathered
//   replay/feedback/prioritised/capacity:N/batch:B         new priorities of a batch
//
// Slots and priorities are random, so that what is touched lies anywhere in the replay.
#include <memory>
#include <string>
#include <vector>

#include "benchmarks/loops/replay.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"

namespace prl {
namespace {

// A transition's floats: two observations, an action, a reward and a discount.
constexpr double kTransitionBytes = sizeof(float) * (2.0 * 4 + 3.0);

// Filling the largest takes longer than measuring it, so the last one is kept, and never a second.
FullReplay& full_replay(int capacity, bool prioritised) {
  static std::unique_ptr<FullReplay> kept;
  if (kept == nullptr || kept->capacity() != capacity || kept->prioritised() != prioritised) {
    kept.reset();
    kept = std::make_unique<FullReplay>(capacity, prioritised);
  }
  return *kept;
}

void add(benchmark::State& state, int capacity, bool prioritised) {
  FullReplay& replay = full_replay(capacity, prioritised);
  for (auto _ : state) {
    replay.add();
    benchmark::ClobberMemory();
  }
  set_rate(state, "adds/s", static_cast<double>(state.iterations()));
  // One after the other, so nothing is looked for.
  const double priority_bytes = prioritised ? sizeof(float) : 0.0;
  require(state, {.written_bytes = kTransitionBytes + priority_bytes, .span_bytes = kTransitionBytes * capacity});
}

void sample(benchmark::State& state, int capacity, bool prioritised, int batch) {
  FullReplay& replay = full_replay(capacity, prioritised);
  DrawnBatch drawn(batch);
  for (auto _ : state) {
    replay.sample(drawn);
    benchmark::ClobberMemory();
  }
  set_rate(state, "samples/s", static_cast<double>(state.iterations()) * batch);
  // The transition's, and with priorities the drawn one's as well.
  require(state, {.span_bytes = kTransitionBytes * capacity, .random_lines = (prioritised ? 2.0 : 1.0) * batch});
}

void feed_back(benchmark::State& state, int capacity, int batch) {
  FullReplay& replay = full_replay(capacity, true);
  DrawnBatch drawn(batch);
  std::vector<std::vector<int>> slots(256);
  for (std::vector<int>& of_batch : slots) {
    replay.sample(drawn);
    of_batch = drawn.slots;
  }
  std::size_t next = 0;
  for (auto _ : state) {
    replay.feed_back(slots[next++ % slots.size()]);
    benchmark::ClobberMemory();
  }
  set_rate(state, "priorities/s", static_cast<double>(state.iterations()) * batch);
  require(state, {.span_bytes = sizeof(float) * static_cast<double>(capacity), .random_lines = 1.0 * batch});
}

void register_replay(int capacity, bool prioritised) {
  const std::string kind = prioritised ? "prioritised" : "uniform";
  const std::string size = "/capacity:" + std::to_string(capacity);
  benchmark::RegisterBenchmark(("replay/add/" + kind + size).c_str(), add, capacity, prioritised);
  for (const int batch : {32, 512}) {
    const std::string rest = kind + size + "/batch:" + std::to_string(batch);
    benchmark::RegisterBenchmark(("replay/sample/" + rest).c_str(), sample, capacity, prioritised, batch);
    if (!prioritised) continue;
    benchmark::RegisterBenchmark(("replay/feedback/" + rest).c_str(), feed_back, capacity, batch);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const int capacity : {10'000, 100'000, 1'000'000, 10'000'000}) {
    prl::register_replay(capacity, false);
    prl::register_replay(capacity, true);
  }
  return prl::run_benchmarks(argc, argv);
}
