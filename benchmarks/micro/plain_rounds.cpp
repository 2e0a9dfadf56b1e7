// A round of the plain PPO (examples/plain_ppo) beside one of prl with the same settings, which shows what tuning gains:
//
//   plain_ppo/MODE/workers:W/plain|prl     MODE is serial, threads, processes or mpi
//   plain_ppo/MODE/workers:W/plain/busy:500us     the plain PPO with --step-cpu-ms 0.5
//
// A round has 2,048 steps of Pendulum-v1 and 320 updates. Each repetition starts a new training.
#include <algorithm>
#include <cmath>
#include <stdexcept>
#include <string>
#include <utility>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"
#include "examples/plain_ppo/training.hpp"

namespace prl {
namespace {

using PlainMode = void (*)(const ::Settings&);

constexpr double kBusySeconds = 500e-6;

// The serial run that would give the right weights takes as long as the row, so tests make that comparison.
void check_round(const ::Round& round) {
  if (std::ranges::equal(round.weights, ::Learner(::Settings().seed, false).weights())) {
    throw std::runtime_error("the rounds have learned nothing");
  }
  const auto was_taken = [](const ::Step& step) { return step.reward < 0.0F; };
  if (!std::ranges::all_of(round.rollout, was_taken)) throw std::runtime_error("the rollout lacks steps");
  if (!std::ranges::all_of(round.weights, [](float weight) { return std::isfinite(weight); })) {
    throw std::runtime_error("the weights are not finite");
  }
}

void time_plain(benchmark::State& state, PlainMode train, int workers, double step_cpu_seconds) {
  time_iterations(state, train == ::train_with_mpi, [&](RoundMeasurements& measurements) {
    std::size_t finished = 0;
    const auto keep_seconds = [&](const ::Round& round) {
      measurements.seconds[finished] = round.collecting_seconds + round.communicating_seconds + round.learning_seconds;
      ++finished;
      if (finished == measurements.seconds.size()) check_round(round);
    };
    const int rounds = static_cast<int>(measurements.seconds.size());
    train({.workers = workers, .rounds = rounds, .step_cpu_seconds = step_cpu_seconds, .after_round = keep_seconds});
  });
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * ::kRoundSteps);
  label_oversubscribed(state, workers);
}

RunConfiguration same_training(CollectMode collect, int workers) {
  RunConfiguration configuration;
  configuration.environment = "Pendulum-v1";
  const RulePreset preset = preset_for("d4-faithful", configuration.environment);
  configuration.preset = preset.name;
  configuration.environments = ::kEnvironments;
  configuration.steps_per_round = ::kRoundSteps;
  configuration.warmup_rounds = 0;
  configuration.network = preset.network;
  configuration.network.value_hidden = {256};
  configuration.rule = preset.setting;
  set_mode({.collect = collect}, workers, configuration);
  return configuration;
}

void register_mode(CollectMode collect, PlainMode train) {
  const int workers = collect == CollectMode::kSerial ? 1 : 2;
  const int ranks = collect == CollectMode::kMpi ? workers : 0;
  const std::string stem = "plain_ppo/" + name_of(collect);
  register_workers(stem, workers, ranks, "/plain",
                   [=](benchmark::State& state) { time_plain(state, train, workers, 0.0); });
  register_workers(stem, workers, ranks, "/plain/busy:500us",
                   [=](benchmark::State& state) { time_plain(state, train, workers, kBusySeconds); });
  register_workers(stem, workers, ranks, "/prl", [=](benchmark::State& state) {
    time_rounds(state, same_training(collect, workers), RoundCheck::kAgainstSerial);
  });
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  prl::register_mode(prl::CollectMode::kSerial, ::train_serially);
  prl::register_mode(prl::CollectMode::kThreads, ::train_with_threads);
  prl::register_mode(prl::CollectMode::kProcesses, ::train_with_processes);
  prl::register_mode(prl::CollectMode::kMpi, ::train_with_mpi);
  return prl::run_benchmarks_of_ranks(argc, argv);
}
