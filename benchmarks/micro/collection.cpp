// What a collection mode itself costs: a round in which each of two workers reads 135,000 weights and takes no step.
//
//   collection/weights/new/MODE/workers:2          the learner has written all of them since the last round, as in training
//   collection/weights/unchanged/MODE/workers:2    it has not, as in benchmarks of an MPI library: caches may keep them
//
// MODE: processes, mpi (a message to each rank), mpi_hosts (--broadcast hosts). Not threads: of so short a round oneTBB may
// give both parts to one of them.
// The time is worker 0's, from the beginning of the round to the other one's answer; the learner's writing is not in it.
// A worker that reads any other weight than the learner's fails the benchmark.
#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "parallel/collect/mpi/mpi_collector.hpp"
#include "parallel/collect/process_collector.hpp"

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

void measure(benchmark::State& state, Collector& collector, Weights weights) {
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
  require(
      state,
      {.read_bytes = kVectorBytes, .span_bytes = kVectorBytes, .hand_overs = 2.0, .cores = cores_at_work(kWorkers)});
}

void measure_processes(benchmark::State& state, Weights weights) {
  ProcessCollector collector(plan_of(), reading_actors(weights));
  measure(state, collector, weights);
}

void measure_as_rank(benchmark::State& state, Weights weights, Broadcast broadcast, MpiSession& session) {
  if (session.rank() == 0) {
    MpiCollector collector(plan_of(broadcast), reading_actors(weights), session);
    return measure(state, collector, weights);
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

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  std::optional<prl::MpiSession> session;
  if (prl::launched_by_mpi()) session.emplace();
  prl::register_weights("collection/weights/new", prl::Weights::kNew, session);
  prl::register_weights("collection/weights/unchanged", prl::Weights::kUnchanged, session);
  return prl::run_benchmarks_of_ranks(argc, argv);
}
