// What a collection mode itself costs: a round in which each of two workers reads 135,000 weights and takes no step.
//
//   collection/weights/new/MODE/workers:2          the learner has written all of them since the last round, as in training
//   collection/weights/unchanged/MODE/workers:2    it has not, as in benchmarks of an MPI library: caches may keep them
//
// MODE: processes, mpi (a message to each rank), mpi_hosts (--broadcast hosts). Threads read the weights in place, as
// processes do.
// The time is worker 0's, from the beginning of the round to the other one's answer; the learner's writing is not in it.
// A worker that reads any other weight than the learner's fails the benchmark.
//
// Rollouts without learning, 128 steps in each of 16 environments of CartPole-v1 with a 64x64 policy:
//
//   collection/rollouts/serial|threads|threads_pipelined/workers:W
#include <algorithm>
#include <atomic>
#include <limits>
#include <memory>
#include <optional>
#include <string>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/isolated_rounds.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "benchmarks/micro/support/strict_reporter.hpp"
#include "parallel/collect/mpi/mpi_collector.hpp"
#include "parallel/collect/process_collector.hpp"
#include "parallel/collect/serial_collector.hpp"
#include "parallel/collect/thread_collector.hpp"
#include "parallel/schedule/collecting_ahead.hpp"

namespace prl {
namespace {

constexpr std::size_t kParameters = 135000;  // two separate 256x256 networks
constexpr double kVectorBytes = sizeof(float) * kParameters;
constexpr int kWorkers = 2;

enum class Weights { kNew, kUnchanged };

float weight_in(long round, Weights weights) {
  return static_cast<float>(weights == Weights::kNew ? round % 1000 + 1 : 1);
}

class ReadingActor final : public Actor {
 public:
  explicit ReadingActor(Weights weights) : weights_(weights) {}

  bool collect(const float* parameters, const SegmentView& /*out*/, const std::atomic<bool>& /*stop*/) override {
    const float expected = weight_in(round_++, weights_);
    int wrong = 0;
#pragma GCC unroll 4
    for (std::size_t i = 0; i < kParameters; ++i) wrong += parameters[i] != expected ? 1 : 0;
    return wrong == 0;
  }
  void charge_step_cost(bool /*charge*/) override {}
  void start_anew(std::uint64_t /*step*/) override {}

 private:
  Weights weights_;
  long round_ = 0;
};

ActorFactory reading_actors(Weights weights) {
  return [weights](int /*first*/, int /*count*/) { return std::make_unique<ReadingActor>(weights); };
}

CollectionPlan plan_of(Broadcast broadcast = Broadcast::kToRanks) {
  CollectionPlan plan;
  plan.workers = kWorkers;
  plan.environments = kWorkers;
  plan.parameter_count = kParameters;
  plan.layout = {1, 1, 1};
  plan.broadcast = broadcast;
  return plan;
}

// `message_bytes` are those of the weights where the mode sends them, and 0 where workers read them in place.
void measure(benchmark::State& state, Collector& collector, Weights weights, double message_bytes = 0.0) {
  const std::atomic<bool> stop{false};
  long round = 0;
  bool right = true;
  const auto round_seconds = [&] {
    if (weights == Weights::kNew || round == 0) std::ranges::fill(collector.parameters(), weight_in(round, weights));
    ++round;
    const double start_seconds = monotonic_seconds();
    right = collector.collect(stop) && right;
    return monotonic_seconds() - start_seconds;
  };
  round_seconds();  // in which the other worker starts and maps its pages
  while (state.KeepRunning()) state.SetIterationTime(round_seconds());
  if (!right) return state.SkipWithError("a worker has read other weights than the learner's");
  set_rate(state, "bytes/s", static_cast<double>(state.iterations()) * kVectorBytes);
  label_oversubscribed(state, kWorkers);
  require(state, {.read_bytes = kVectorBytes,
                  .span_bytes = kVectorBytes,
                  .crossing_bytes = message_bytes,
                  .hand_overs = 2.0,
                  .cores = cores_at_work(kWorkers)});
}

void measure_processes(benchmark::State& state, Weights weights) {
  ProcessCollector collector(plan_of(), reading_actors(weights));
  measure(state, collector, weights);
}

void measure_as_rank(benchmark::State& state, Weights weights, Broadcast broadcast, MpiSession& session) {
  if (session.rank() == 0) {
    MpiCollector collector(plan_of(broadcast), reading_actors(weights), session);
    return measure(state, collector, weights, broadcast == Broadcast::kToRanks ? kVectorBytes : 0.0);
  }
  serve_mpi_collector(plan_of(broadcast), reading_actors(weights), session);
  while (state.KeepRunning()) state.SetIterationTime(1.0);  // what it reports is not printed
}

void register_weights(const std::string& name, Weights weights, std::optional<MpiSession>& session) {
  constexpr benchmark::IterationCount kMpiRounds = 2000;
  const std::string workers = "/workers:" + std::to_string(kWorkers);
  register_local(
      name + "/processes" + workers, [=](benchmark::State& state) { measure_processes(state, weights); },
      Clock::kManual);
  for (const Broadcast broadcast : {Broadcast::kToRanks, Broadcast::kToHosts}) {
    register_mpi(name + (broadcast == Broadcast::kToRanks ? "/mpi" : "/mpi_hosts") + workers, kWorkers, kMpiRounds,
                 [=, &session](benchmark::State& state) { measure_as_rank(state, weights, broadcast, *session); });
  }
}

constexpr int kEnvironments = 16;
constexpr int kSteps = 128;

template <typename LockStepCollector>
void time_rollouts(const PresetNetwork& network, int workers, bool pipelined, RoundMeasurements& measurements) {
  CollectionPlan plan;
  plan.workers = workers;
  plan.environments = kEnvironments;
  plan.beside = pipelined ? 1 : 0;
  plan.parameter_count = network.layout.acting_count;
  plan.layout = {kSteps, network.layout.spec.step_observation_size(), network.layout.spec.step_action_size()};
  const ActorFactory actors = network.environment->actors({.layout = network.layout, .seed = 1, .step_cost = {}});
  const std::atomic<bool> stop{false};
  std::unique_ptr<Collector> collector = std::make_unique<LockStepCollector>(plan, actors);
  if (pipelined) {
    collector =
        std::make_unique<CollectingAhead>(plan, environments_of(0, workers, kEnvironments), std::move(collector),
                                          std::numeric_limits<long>::max(), [](long /*round*/) { return false; });
  }
  std::copy_n(network.parameters.data(), plan.parameter_count, collector->parameters().data());
  collector->collect(stop);  // starts the threads
  const double cpu_seconds_before = process_cpu_seconds();
  for (double& seconds : measurements.seconds) {
    const double start_seconds = monotonic_seconds();
    collector->collect(stop);
    seconds = monotonic_seconds() - start_seconds;
  }
  measurements.cpu_seconds = process_cpu_seconds() - cpu_seconds_before;
}

// Timed in a child, because oneTBB's threads would keep this process from forking the workers of other rows.
template <typename LockStepCollector>
void register_rollouts(const std::string& mode, int workers) {
  const auto measure_rollouts = [=](benchmark::State& state) {
    const PresetNetwork network = make_preset_network("fast", "CartPole-v1", 1);
    const auto run = [&](RoundMeasurements& measurements) {
      time_rollouts<LockStepCollector>(network, workers, mode.ends_with("pipelined"), measurements);
    };
    measure_in_child(static_cast<std::size_t>(state.max_iterations), run, [&](const RoundMeasurements& measurements) {
      auto seconds = measurements.seconds.begin();
      while (state.KeepRunning()) state.SetIterationTime(*seconds++);
      set_cpu_seconds(state, measurements.cpu_seconds);
    });
    set_rate(state, "steps/s", static_cast<double>(state.iterations()) * kSteps * kEnvironments);
    label_oversubscribed(state, workers);
    const int cores = cores_at_work(workers);
    require(state, {.flops = kSteps * kEnvironments * forward_flops(network.layout) / cores, .cores = cores});
  };
  register_local("collection/rollouts/" + mode + "/workers:" + std::to_string(workers), measure_rollouts,
                 Clock::kManual);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) session.emplace();
  prl::register_weights("collection/weights/new", prl::Weights::kNew, session);
  prl::register_weights("collection/weights/unchanged", prl::Weights::kUnchanged, session);
  prl::register_rollouts<prl::SerialCollector>("serial", 1);
  prl::register_rollouts<prl::ThreadCollector>("threads", 2);
  prl::register_rollouts<prl::ThreadCollector>("threads_pipelined", 1);
  return prl::run_benchmarks_of_ranks(argc, argv);
}
