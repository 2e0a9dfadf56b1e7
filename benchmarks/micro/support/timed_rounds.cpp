#include "benchmarks/micro/support/timed_rounds.hpp"

#include <algorithm>
#include <atomic>
#include <stdexcept>
#include <vector>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/strict_reporter.hpp"
#include "runner/io/machine.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/run_accounting.hpp"
#include "runner/launch/with_trainer.hpp"

namespace prl {
namespace {

constexpr int kIterationsInName = 4;  // see register_mpi()

double moving_seconds(const CommunicationLedger& ledger) {
  double seconds = 0.0;
  for (const Purpose purpose : {Purpose::kWeights, Purpose::kTrajectories, Purpose::kGradients, Purpose::kControl}) {
    seconds += ledger.of(purpose).transfer_seconds;
  }
  return seconds;
}

RoundOutcome run_round(Trainer& rounds) {
  static const std::atomic<bool> stop{false};
  RoundOutcome outcome;
  if (!rounds.run_round(stop, outcome)) throw std::runtime_error("a training round was given up");
  return outcome;
}

// The first trials of --workers auto would be a large part of a short repetition, but not of a training.
void await_first_trials(Trainer& rounds, TimedWindow& window) {
  constexpr int kLeastRounds = 8;
  constexpr double kLeastSeconds = 0.3;
  const double begin = monotonic_seconds();
  for (int round = 0; round < kLeastRounds || monotonic_seconds() - begin < kLeastSeconds; ++round) {
    window.skip_warm_up_round(run_round(rounds));
  }
}

// An asynchronous round ends with whichever rollouts arrive, so one alone may take half or twice the usual time.
long rounds_of_an_iteration(const RunConfiguration& configuration, long iterations) {
  constexpr long kLeastAsynchronousRounds = 4;
  return configuration.free_running() ? (kLeastAsynchronousRounds + iterations - 1) / iterations : 1;
}

// Warms up, gives each element of measurements.seconds the time of a round, and finishes the run.
TimedWindow run_rounds(const RunConfiguration& configuration, Trainer& rounds, RoundMeasurements& measurements) {
  TimedWindow window = TimedWindow::open();
  rounds.charge_step_cost(false);
  for (int round = 0; round < configuration.warmup_rounds; ++round) window.skip_warm_up_round(run_round(rounds));
  rounds.charge_step_cost(true);
  if (configuration.auto_workers) await_first_trials(rounds, window);
  rounds.reset_communication();
  const double cpu_seconds_before = process_cpu_seconds();
  const long averaged = rounds_of_an_iteration(configuration, std::ssize(measurements.seconds));
  for (double& seconds : measurements.seconds) {
    const double seconds_before = window.seconds;
    for (long round = 0; round < averaged; ++round) window.add_round(run_round(rounds), rounds);
    seconds = (window.seconds - seconds_before) / static_cast<double>(averaged);
  }
  measurements.cpu_seconds = (process_cpu_seconds() - cpu_seconds_before) / static_cast<double>(averaged);
  measurements.communication_share = moving_seconds(rounds.communication()) / window.seconds;
  measurements.steps = window.environment_steps / averaged;
  if (configuration.rounds > window.rounds) run_round(rounds);
  return window;
}

void check_against_serial(RunConfiguration configuration, const NetworkLayout& layout, std::span<const float> result) {
  set_mode({}, 1, configuration);
  configuration.step_cost = {};
  with_trainer(configuration, layout, environment_of(configuration), [&](Trainer& rounds) {
    if (std::ranges::equal(rounds.gather_policy(), result)) throw std::runtime_error("the rounds have learned nothing");
    for (long round = 0; round < configuration.warmup_rounds + configuration.rounds; ++round) run_round(rounds);
    if (!std::ranges::equal(rounds.gather_policy(), result))
      throw std::runtime_error("it differs from the serial result");
  });
}

void set_share_counters(benchmark::State& state, const TimeShares& shares) {
  state.counters["share_work"] = shares.work;
  state.counters["share_serial"] = shares.serial;
  state.counters["share_uneven"] = shares.uneven;
  state.counters["share_transfer"] = shares.transfer;
  state.counters["share_synchronisation"] = shares.synchronisation;
}

// Changes the number of environments, keeping the steps or episodes per environment in a round.
void set_environments(int environments, RunConfiguration& c) {
  for (const SettingField& field : fields_of(c.rule)) {
    if (field.name == "episodes") *std::get<int*>(field.value) = c.episodes_per_round() / c.environments * environments;
  }
  c.steps_per_round = c.steps_per_environment() * environments;
  c.environments = environments;
}

int ranks_of(const ParallelMode& mode, int workers) {
  RunConfiguration configuration;
  set_mode(mode, workers, configuration);
  return mode.collect == CollectMode::kMpi ? configuration.mode.ranks : 0;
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
  configuration.mode = mode_of(configuration);
}

bool time_iterations(benchmark::State& state, bool mpi, const std::function<void(RoundMeasurements&)>& run) {
  const auto report = [&state](const RoundMeasurements& measurements) {
    auto seconds = measurements.seconds.begin();
    while (state.KeepRunning()) state.SetIterationTime(*seconds++);
    set_cpu_seconds(state, measurements.cpu_seconds);
    if (measurements.steps == 0) return;
    set_rate(state, "steps/s", static_cast<double>(measurements.steps));
    state.counters["communication"] = measurements.communication_share;
    if (measurements.shares) set_share_counters(state, *measurements.shares);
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

bool time_rounds(benchmark::State& state, RunConfiguration configuration, RoundCheck check) {
  const auto iterations = static_cast<long>(state.max_iterations);
  configuration.rounds = iterations * rounds_of_an_iteration(configuration, iterations);
  // These modes get an extra, untimed last round: nothing is collected during it, or all models are averaged after it.
  if (configuration.schedule != Schedule::kLockStep || configuration.gossips()) ++configuration.rounds;
  configuration.checkpoint.stop_after_all = 0;
  configuration.mode = mode_of(configuration);
  const NetworkLayout layout(configuration.network);
  if (configuration.oversubscribed(describe_machine())) state.SetLabel("oversubscribed");
  return time_iterations(state, configuration.collect == CollectMode::kMpi, [&](RoundMeasurements& measurements) {
    TimedWindow window;
    begin_accounting(configuration);
    std::vector<float> result;  // stays empty on ranks that serve
    with_trainer(configuration, layout, environment_of(configuration), [&](Trainer& rounds) {
      window = run_rounds(configuration, rounds, measurements);
      if (check == RoundCheck::kAgainstSerial)
        result.assign(rounds.gather_policy().begin(), rounds.gather_policy().end());
    });
    if (const auto accounting = finish_accounting(configuration, window)) measurements.shares = accounting->shares;
    if (!result.empty()) check_against_serial(configuration, layout, result);
  });
}

void register_workers(const std::string& stem, int workers, int ranks, const std::string& suffix,
                      const BenchmarkFunction& function) {
  const std::string name = stem + "/workers:" + std::to_string(workers) +
                           (ranks > workers ? "/ranks:" + std::to_string(ranks) : "") + suffix;
  if (ranks > 0) {
    register_mpi(name, ranks, kIterationsInName, function);
  } else {
    register_local(name, function, Clock::kManual);
  }
}

std::set<int> worker_counts() {
  std::set<int> counts = {2};
  if (const int ranks = launched_ranks(); ranks > 0) {
    // In some modes one rank is the learner or the server.
    counts.insert({std::max(2, ranks - 1), std::max(2, ranks)});
    return counts;
  }
  static const int cores = describe_machine().physical_cores;
  for (int workers = 4; workers < cores; workers *= 2) counts.insert(workers);
  counts.insert(std::max(2, cores));
  return counts;
}

void register_sweep(const std::string& stem, const ParallelMode& mode, int environments, const std::set<int>& present,
                    const std::function<RunConfiguration()>& configure,
                    const std::function<void(benchmark::State&, const RunConfiguration&)>& measure,
                    const std::string& cost) {
  const bool serial = mode.collect == CollectMode::kSerial;
  std::set<int> serial_environments = {environments};
  for (const int count : worker_counts()) {
    if (count == 2 || present.contains(count)) continue;
    const int shared = (environments + count - 1) / count * count;
    if (serial && !serial_environments.insert(shared).second) continue;
    const int workers = serial ? 1 : count;
    const std::string suffix = shared == environments ? "" : "/environments:" + std::to_string(shared);
    register_workers(stem, workers, ranks_of(mode, workers), cost + suffix, [=](benchmark::State& state) {
      RunConfiguration configuration;
      try {
        configuration = configure();
        set_mode(mode, workers, configuration);
        set_environments(shared, configuration);
        validate(configuration);
      } catch (const UsageError& error) {
        return skip_as_not_run(state, error.what());
      }
      measure(state, configuration);
    });
  }
}

}  // namespace prl
