#include "benchmarks/micro/support/timed_rounds.hpp"

#include <atomic>
#include <vector>

#include "benchmarks/micro/support/harness.hpp"
#include "runner/io/machine.hpp"
#include "runner/launch/cell_assembly.hpp"

namespace prl {
namespace {

constexpr int kMpiRounds = 4;

double moving_seconds(const CommunicationLedger& ledger) {
  double seconds = 0.0;
  for (const Purpose purpose : {Purpose::kWeights, Purpose::kTrajectories, Purpose::kGradients, Purpose::kControl}) {
    seconds += ledger.of(purpose).transfer_seconds;
  }
  return seconds;
}

// One round to warm up, then as many as there is room for.
void run_rounds(RoundRunner& rounds, RoundMeasurements& measurements) {
  const std::atomic<bool> stop{false};
  RoundOutcome warm_up;
  rounds.charge_step_cost(false);
  rounds.run_round(stop, warm_up);
  rounds.charge_step_cost(true);
  rounds.reset_communication();
  double total_seconds = 0.0;
  long steps = 0;
  for (double& seconds : measurements.seconds) {
    RoundOutcome outcome;
    rounds.run_round(stop, outcome);
    seconds = outcome.seconds.total();
    total_seconds += seconds;
    steps += outcome.environment_steps;
  }
  measurements.communication_share = moving_seconds(rounds.communication()) / total_seconds;
  measurements.steps = steps;
}

}  // namespace

std::string mode_name(const ParallelMode& mode) {
  std::string name = name_of(mode.collect);
  if (mode.inference == InferencePlace::kLearner) name += "_remote";
  if (mode.agreement == Agreement::kAllReduce) {
    name += "_split";
  } else if (mode.agreement != Agreement::kNone) {
    name.append("_").append(name_of(mode.agreement));
  }
  if (mode.schedule == Schedule::kPipelined) name += "_pipelined";
  if (mode.schedule == Schedule::kFreeRunning) name += "_free";
  return name;
}

void set_mode(const ParallelMode& mode, int workers, RunConfiguration& configuration) {
  const bool split = mode.agreement == Agreement::kAllReduce;
  configuration.collect = mode.collect;
  configuration.workers = workers;
  configuration.inference = mode.inference;
  configuration.agreement = mode.agreement;
  configuration.schedule = mode.schedule;
  configuration.learner_threads = split && mode.collect == CollectMode::kThreads ? workers : 1;
  configuration.shards = split ? workers : 1;
}

bool time_iterations(benchmark::State& state, bool mpi, const std::function<void(RoundMeasurements&)>& run) {
  const auto report = [&state](const RoundMeasurements& measurements) {
    auto seconds = measurements.seconds.begin();
    while (state.KeepRunning()) state.SetIterationTime(*seconds++);
    if (measurements.steps == 0) return;
    set_rate(state, "steps/s", static_cast<double>(measurements.steps));
    state.counters["communication"] = measurements.communication_share;
  };
  const auto count = static_cast<std::size_t>(state.max_iterations);
  if (!mpi) {
    measure_in_child(count, run, report);
    return true;
  }
  if (!can_start_mpi(state)) return false;
  // Ranks that serve measure nothing; what they report is not printed.
  std::vector<double> seconds(count, 1.0);
  RoundMeasurements measurements{seconds, 0.0};
  run(measurements);
  report(measurements);
  return true;
}

bool time_rounds(benchmark::State& state, RunConfiguration configuration) {
  configuration.rounds = static_cast<long>(state.max_iterations);
  configuration.checkpoint.stop_after_all = 0;
  const NetworkLayout layout(configuration.network);
  if (configuration.oversubscribed(describe_machine())) state.SetLabel("oversubscribed");
  return time_iterations(state, configuration.collect == CollectMode::kMpi, [&](RoundMeasurements& measurements) {
    run_cell(configuration, layout, environment_of(configuration),
             [&](RoundRunner& rounds) { run_rounds(rounds, measurements); });
  });
}

void register_workers(const std::string& stem, int workers, int ranks, const std::string& suffix,
                      const BenchmarkFunction& function) {
  const std::string name = stem + "/workers:" + std::to_string(workers) +
                           (ranks > workers ? "/ranks:" + std::to_string(ranks) : "") + suffix;
  if (ranks > 0) {
    register_mpi(name, ranks, kMpiRounds, function);
  } else {
    register_local(name, function, Clock::kManual);
  }
}

}  // namespace prl
