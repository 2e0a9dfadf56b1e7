// How long it takes until one worker sees that another has finished: a word there and a word back, half of which is a
// hand-over.
//
//   limit/hand_over/spinning/threads|processes     both look at the word all the time, on neighbouring cores
//   limit/hand_over/sleeping/threads|processes     the one that waits sleeps in the kernel, on a futex
#include <atomic>
#include <string>
#include <thread>

#include "benchmarks/limits/neighbours.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "parallel/transport/process_group.hpp"
#include "parallel/transport/shared_region.hpp"
#include "parallel/transport/waiting.hpp"

namespace prl {
namespace {

enum class Waiting { kSpinning, kSleeping };

struct Word {
  std::atomic<std::uint32_t> trips{0};

  void set(std::uint32_t count, Waiting waiting) {
    trips.store(count, std::memory_order_release);
    if (waiting == Waiting::kSleeping) futex_wake_all(trips);
  }

  void await(std::uint32_t count, Waiting waiting) const {
    for (std::uint32_t seen = 0; (seen = trips.load(std::memory_order_acquire)) != count;) {
      if (waiting == Waiting::kSleeping) futex_wait(trips, seen, 1.0);
    }
  }
};

struct Words {
  alignas(kCacheLineBytes) Word there;
  alignas(kCacheLineBytes) std::byte apart[kCacheLineBytes] = {};  // lines are fetched in pairs
  alignas(kCacheLineBytes) Word back;
};

void answer(Words& words, Waiting waiting, benchmark::IterationCount trips) {
  const NeighbouringCores share(1);
  for (std::uint32_t trip = 1; trip <= static_cast<std::uint32_t>(trips); ++trip) {
    words.there.await(trip, waiting);
    words.back.set(trip, waiting);
  }
}

void call(benchmark::State& state, Words& words, Waiting waiting) {
  const NeighbouringCores share(0);
  std::uint32_t trip = 0;
  while (state.KeepRunning()) {
    words.there.set(++trip, waiting);
    words.back.await(trip, waiting);
  }
  set_rate(state, "hand-overs/s", 2.0 * static_cast<double>(state.iterations()));
}

void between_threads(benchmark::State& state, Waiting waiting) {
  Words words;
  const std::jthread second([&] { answer(words, waiting, state.max_iterations); });
  call(state, words, waiting);
}

void between_processes(benchmark::State& state, Waiting waiting) {
  SharedRegion region("hand-overs", SharedRegion::bytes_for<Words>(1));
  Words& words = region.make<Words>();
  const ProcessGroup processes(
      2, [&](int) { answer(words, waiting, state.max_iterations); }, [] {});
  call(state, words, waiting);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  using prl::Waiting;
  for (const Waiting waiting : {Waiting::kSpinning, Waiting::kSleeping}) {
    const std::string name =
        std::string("limit/hand_over/") + (waiting == Waiting::kSpinning ? "spinning" : "sleeping");
    // Processes first: forking needs a process that has had no other thread.
    benchmark::RegisterBenchmark((name + "/processes").c_str(), prl::between_processes, waiting)->UseRealTime();
    benchmark::RegisterBenchmark((name + "/threads").c_str(), prl::between_threads, waiting)->UseRealTime();
  }
  return prl::run_benchmarks(argc, argv);
}
