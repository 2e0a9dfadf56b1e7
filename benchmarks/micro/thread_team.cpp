// The suite's thread team beside oneTBB's parallel_for, on the same work in two threads:
//
//   team/rollouts/steps:T/serial|prl|onetbb     T steps in each of 16 environments of CartPole-v1, with a 64x64 policy
//   team/update/PRESET/serial|prl|onetbb        one update of PPO on Pendulum-v1, whose loops the threads divide
//
// oneTBB gets a static partitioner, which gives a thread the same part of each loop, as the team does. Before each
// rollout the calling thread writes the weights, and afterwards it reads the steps, as a learner does. Every row must
// give the bytes that one thread computes.
#include "parallel/transport/thread_team.hpp"

#include <tbb/parallel_for.h>
#include <tbb/task_arena.h>
#include <tbb/task_scheduler_observer.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "benchmarks/loops/learned_round.hpp"
#include "benchmarks/micro/support/checksum.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/fork_join_group.hpp"

namespace prl {
namespace {

constexpr int kThreads = 2;
constexpr int kEnvironments = 16;

using Work = std::function<void()>;
// A lender runs the work, and lends threads to its parallel_for() loops.
using Lender = void (*)(const Work&);

void lend_nothing(const Work& work) { work(); }

void lend_team(const Work& work) {
  const Waiter waiter = waiter_for(kThreads);
  ThreadTeam team(kThreads, waiter);
  ForkJoinGroup group(kThreads, waiter);
  team.run([&](int thread) {
    const CoreShare cores(thread, kThreads);
    if (thread > 0) {
      group.serve(thread);
      return;
    }
    const LoopThreadsScope lending(&group);
    work();
    group.dismiss();
  });
}

class TbbThreads final : public LoopThreads {
 public:
  void divide(int count, IndexedWork body) override { tbb::parallel_for(0, count, body, tbb::static_partitioner()); }
  int size() const override { return kThreads; }
};

// Pins oneTBB's threads as the team's are pinned.
class TbbCoreShares final : public tbb::task_scheduler_observer {
 public:
  explicit TbbCoreShares(tbb::task_arena& arena) : task_scheduler_observer(arena) { observe(); }
  void on_scheduler_entry(bool is_worker) override { keep_to_core_share(is_worker ? 1 : 0, kThreads); }
  void on_scheduler_exit(bool is_worker) override {
    if (!is_worker) leave_core_share();
  }
};

void lend_onetbb(const Work& work) {
  // The arena stays, so that oneTBB's threads start only once.
  static tbb::task_arena arena(kThreads);
  static TbbCoreShares shares(arena);
  arena.execute([&] {
    TbbThreads threads;
    const LoopThreadsScope lending(&threads);
    work();
  });
}

// Two actors, which each collect half of the environments.
class Rollouts {
 public:
  explicit Rollouts(int steps)
      : network_(make_preset_network("fast", "CartPole-v1", 1)),
        layout_{steps, network_.layout.spec.step_observation_size(), network_.layout.spec.step_action_size()},
        weights_(network_.parameters.size()),
        blocks_(layout_.block_bytes() * kEnvironments) {
    const ActorFactory make_actor =
        network_.environment->actors({.layout = network_.layout, .seed = 1, .step_cost = {}});
    for (int part = 0; part < kThreads; ++part) actors_.push_back(make_actor(part * kEach, kEach));
  }

  void once() {
    const SegmentView segment(layout_, blocks_.data(), 0, kEnvironments);
    const std::atomic<bool> never_stop{false};
    std::ranges::copy(network_.parameters.span(), weights_.data());
    parallel_for(kThreads, [&](int part) {
      Actor& actor = *actors_[static_cast<std::size_t>(part)];
      actor.collect(weights_.data(), segment.part(part * kEach, kEach), never_stop);
    });
    benchmark::DoNotOptimize(checksum(blocks_.span()));
  }

  std::span<const std::byte> result() const { return blocks_.span(); }

 private:
  static constexpr int kEach = kEnvironments / kThreads;

  PresetNetwork network_;
  SegmentLayout layout_;
  AlignedBuffer<float> weights_;
  AlignedBuffer<std::byte> blocks_;
  std::vector<std::unique_ptr<Actor>> actors_;
};

// The gradient of a round's first minibatch, and Adam's step.
class Update {
 public:
  explicit Update(const std::string& preset)
      : learned_(make_preset_network(preset, "Pendulum-v1", LearnedRound::kSeed), kEnvironments) {
    learned_.learner->ingest(learned_.round.segment());
  }

  void once() { learned_.update(); }

  std::span<const std::byte> result() const { return std::as_bytes(learned_.storage.parameters.span()); }

 private:
  LearnedRound learned_;
};

template <typename Subject, typename Setting>
void time_subject(benchmark::State& state, const Setting& setting, Lender lend) {
  Subject serial(setting);
  serial.once();
  Subject subject(setting);
  if (std::ranges::equal(subject.result(), serial.result())) state.SkipWithError("the serial code has changed nothing");
  lend([&] {
    subject.once();
    if (!std::ranges::equal(subject.result(), serial.result()))
      state.SkipWithError("it differs from the serial result");
    while (state.KeepRunning()) subject.once();
  });
  set_rate(state, "calls/s", static_cast<double>(state.iterations()));
  label_oversubscribed(state, lend == lend_nothing ? 1 : kThreads);
}

template <typename Subject, typename Setting>
void register_subject(const std::string& stem, const Setting& setting) {
  const std::array<std::pair<const char*, Lender>, 3> lenders{
      {{"/serial", lend_nothing}, {"/prl", lend_team}, {"/onetbb", lend_onetbb}}};
  for (const auto& [name, lender] : lenders) {
    benchmark::RegisterBenchmark((stem + name).c_str(), time_subject<Subject, Setting>, setting, lender)->UseRealTime();
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const int steps : {5, 128}) {
    prl::register_subject<prl::Rollouts>("team/rollouts/steps:" + std::to_string(steps), steps);
  }
  for (const std::string preset : {"tuned", "sb3"}) prl::register_subject<prl::Update>("team/update/" + preset, preset);
  return prl::run_benchmarks(argc, argv);
}
