// What lies between free-running actors and a learner that do not wait for each other, in memory that they share:
//
//   schedule/publish                          the learner publishes a version of 135,000 parameters
//   schedule/pick_up                          an actor takes the latest version, read in place, and lets it go
//   schedule/version/PLACE                    a version published, then copied by an actor, which says so
//   schedule/version_in_place/PLACE           the same, read where it lies, as prl's actors do
//   schedule/trajectories/PLACE/actors:W/bytes:B     a segment of B bytes written by one of W actors into its queue,
//                                             taken by the learner and copied
//
// PLACE: threads, processes.
// Queues hold one segment an actor, as prl's do. What a whole free-running round takes is training_round's subject
// (ppo/round/..._free).
#include <algorithm>
#include <atomic>
#include <bit>
#include <functional>
#include <string>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "parallel/schedule/parameter_versions.hpp"
#include "parallel/schedule/trajectory_queues.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/workers/worker_group.hpp"

namespace prl {
namespace {

constexpr std::size_t kParameters = 135000;  // two separate 256x256 networks
constexpr double kVectorBytes = sizeof(float) * kParameters;
constexpr int kQueueDepth = 1;

// Of one reader.
struct Versions {
  SharedRegion region{"parameter versions", ParameterVersions::bytes_for(1, kParameters)};
  ParameterVersions versions{region, 1, kParameters};
  AlignedBuffer<float> parameters{kParameters};
};

void publish(benchmark::State& state) {
  Versions v;
  while (state.KeepRunning()) {
    v.versions.publish(v.parameters.span());
    benchmark::ClobberMemory();
  }
  set_rate(state, "versions/s", static_cast<double>(state.iterations()));
  require(state, {.read_bytes = kVectorBytes, .written_bytes = kVectorBytes, .span_bytes = 2.0 * kVectorBytes});
}

void pick_up(benchmark::State& state) {
  Versions v;
  v.versions.publish(v.parameters.span());
  for (auto _ : state) {
    benchmark::DoNotOptimize(v.versions.hold_latest(0));
    v.versions.release(0);
  }
  set_rate(state, "versions/s", static_cast<double>(state.iterations()));
  require(state, {.span_bytes = 4.0 * kCacheLineBytes, .random_lines = 3.0});  // latest, own word, version
}

struct Turns {
  std::atomic<std::uint64_t> published{0};
  std::atomic<std::uint64_t> read{0};
  std::atomic<bool> ended{false};
  Doorbell news;
  Doorbell thanks;
};

enum class Reading { kByCopy, kInPlace };

void read_in_place(const float* parameters) {
  std::uint32_t bits = 0;
#pragma GCC unroll 4
  for (std::size_t i = 0; i < kParameters; ++i) bits ^= std::bit_cast<std::uint32_t>(parameters[i]);
  benchmark::DoNotOptimize(bits);
}

void read_versions(ParameterVersions& versions, Turns& turns, Reading reading, const Waiter& waiter) {
  const CoreShare share(1, 2);
  AlignedBuffer<float> own(kParameters);
  for (std::uint64_t read = 0;;) {
    turns.news.wait([&] { return turns.published.load() > read || turns.ended.load(); }, waiter);
    if (turns.ended.load()) return;
    const ParameterVersions::Held held = versions.hold_latest(0);
    if (reading == Reading::kInPlace) {
      read_in_place(held.parameters);
    } else {
      std::copy_n(held.parameters, own.size(), own.data());
    }
    benchmark::ClobberMemory();
    versions.release(0);
    turns.read.store(read = held.number + 1);
    turns.thanks.ring();
  }
}

void pass_versions(benchmark::State& state, WorkerPlace place, Reading reading) {
  Versions v;
  SharedRegion region("turns", SharedRegion::bytes_for<Turns>(1));
  Turns& turns = region.make<Turns>();
  const Waiter waiter = waiter_for(2);
  const WorkerGroup actor(
      place, 2, [&](int) { read_versions(v.versions, turns, reading, waiter); },
      [&turns] {
        turns.ended.store(true);
        turns.news.ring();
      });
  const CoreShare share(0, 2);
  while (state.KeepRunning()) {
    v.versions.publish(v.parameters.span());
    turns.published.store(v.versions.published());
    turns.news.ring();
    turns.thanks.wait([&] { return turns.read.load() == v.versions.published(); }, waiter);
  }
  set_rate(state, "versions/s", static_cast<double>(state.iterations()));
  label_oversubscribed(state, 2);
  require(state, {.crossing_bytes = kVectorBytes, .hand_overs = 2.0, .cores = cores_at_work(2)});
}

void write_segments(TrajectoryQueues& queues, int actor, std::size_t bytes, const Waiter& waiter) {
  const CoreShare share(actor + 1, queues.actors() + 1);
  const AlignedBuffer<std::byte> own(bytes);
  while (true) {
    const std::span<std::byte> slot = queues.await_free(actor, waiter);
    if (slot.empty()) return;
    std::copy_n(own.data(), bytes, slot.data());
    queues.put(actor, {});
  }
}

// The learner receives every byte, which has to cross where all have a core of their own. An only actor and it wait for
// each other in turn, since the queue has one slot.
RequiredWork work_of_segment(int actors, std::size_t segment_bytes) {
  const auto bytes = static_cast<double>(segment_bytes);
  const int cores = cores_at_work(actors + 1);
  if (cores < actors + 1)
    return {.read_bytes = bytes, .written_bytes = bytes, .span_bytes = 2.0 * bytes, .cores = cores};
  return {.crossing_bytes = bytes, .hand_overs = actors == 1 ? 2.0 : 0.0, .cores = cores};
}

void pass_trajectories(benchmark::State& state, WorkerPlace place, int actors, std::size_t bytes) {
  SharedRegion region("trajectories", TrajectoryQueues::bytes_for(actors, kQueueDepth, bytes));
  TrajectoryQueues queues(region, actors, kQueueDepth, bytes, ExchangeOrder::kArrival);
  const Waiter waiter = waiter_for(actors + 1);
  const WorkerGroup others(
      place, actors + 1, [&](int worker) { write_segments(queues, worker - 1, bytes, waiter); },
      [&queues] { queues.end(); });
  const CoreShare share(0, actors + 1);
  AlignedBuffer<std::byte> received(bytes);
  const auto receive = [&] {
    const TrajectoryQueues::Taken taken = queues.take(waiter);
    std::copy_n(taken.bytes.data(), bytes, received.data());
    benchmark::ClobberMemory();
    queues.release(taken);
  };
  for (int actor = 0; actor < actors; ++actor) receive();  // so that all have started
  while (state.KeepRunning()) receive();
  const auto segments = static_cast<double>(state.iterations());
  set_rate(state, "segments/s", segments);
  set_rate(state, "bytes/s", segments * static_cast<double>(bytes));
  label_oversubscribed(state, actors + 1);
  require(state, work_of_segment(actors, bytes));
}

void add(const std::string& name, const std::function<void(benchmark::State&)>& function) {
  benchmark::RegisterBenchmark(name.c_str(), function)->UseRealTime();
}

void register_place(const std::string& name, WorkerPlace place) {
  add("schedule/version/" + name, [place](benchmark::State& state) { pass_versions(state, place, Reading::kByCopy); });
  add("schedule/version_in_place/" + name,
      [place](benchmark::State& state) { pass_versions(state, place, Reading::kInPlace); });
  for (const int actors : {1, 2, 4}) {
    for (const std::size_t bytes : {4096, 65'536, 1'048'576}) {
      add("schedule/trajectories/" + name + "/actors:" + std::to_string(actors) + "/bytes:" + std::to_string(bytes),
          [=](benchmark::State& state) { pass_trajectories(state, place, actors, bytes); });
    }
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::add("schedule/publish", prl::publish);
  prl::add("schedule/pick_up", prl::pick_up);
  prl::register_place("threads", prl::WorkerPlace::kThreads);
  prl::register_place("processes", prl::WorkerPlace::kProcesses);
  return prl::run_benchmarks(argc, argv);
}
