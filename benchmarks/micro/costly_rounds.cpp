// Times whole rounds in which collecting takes about half of the serial time, so that rollout workers can gain, and the
// rounds of --workers auto. These rows are part of training_round.
//
//   ALGORITHM/round/MODE/workers:W/HalfCheetah-v5   the algorithms that take continuous actions
//   ALGORITHM/round/MODE/workers:W/busy:T           the others, with T of CPU time added to each step
//   ALGORITHM/round/auto[/HalfCheetah-v5|/busy:T]   --workers auto, after its first trials
//   ppo/round/serial/workers:1/preset:fast          the serial row of PPO's GPU rows with cheap steps
//   q-learning|sarsa/round/MODE_rollouts/workers:W[/busy:20us]   a table from rollouts of Taxi-v4
//   q-learning|sarsa/round/auto_rollouts/busy:20us               the same with --workers auto
//
// Where W workers cannot share the environments evenly, a further row has more of them and ends in /environments:N.
// MODE is serial, threads, processes, mpi or gpu_learner. The agents of a tabular algorithm share one table, or on
// MPI a synchronous parameter server.
#include <set>
#include <string>
#include <vector>

#include "benchmarks/micro/round_matrix.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

constexpr const char* kHalfCheetah = "HalfCheetah-v5";

Settings cheap_options(const std::string& algorithm) {
  Settings options = options_of(find_cell(algorithm, {}), 1);
  // PPO's rows are those of training_round.cpp.
  if (algorithm == "ppo") {
    options.set("--env", "Pendulum-v1");
    options.set("--preset", "d4");
  }
  return options;
}

// Each repetition makes its networks anew, and wide orthogonal ones would take longer than the rounds.
void widen(Settings& options) {
  options.set("--hidden", "512,512");
  options.set("--uniform-initialisation", true);
}

// The settings make learning about as long as collecting, and keep a round short, since each turn warms up anew.
Settings costly_options(const std::string& algorithm) {
  Settings options = cheap_options(algorithm);
  if (options.text("--env") == "simple_spread_v4") {
    options.set("--step-cost", "busy:20us");
    options.set("--steps-per-round", 512);
    return options;
  }
  if (!why_not(algorithm, ActionKind::kContinuous).empty()) {
    options.set("--step-cost", "busy:100us");
    options.set("--steps-per-round", 64);
    return options;
  }
  options.set("--env", kHalfCheetah);
  if (algorithm == "ppo") {
    options.set("--preset", "solve");
    options.set("--steps-per-round", 256);
    options.set("--epochs", 16);
  } else if (algorithm == "sac") {
    options.set("--updates-per-step", 0.25F);
    options.set("--replay-capacity", 10'000);
  } else if (algorithm == "trpo") {
    options.set("--steps-per-round", 256);
    options.set("--hidden", "80,80");
  } else if (algorithm == "reinforce") {
    options.set("--preset", "baseline");
    options.set("--max-episode-steps", 10);
    widen(options);
  } else {
    widen(options);
  }
  return options;
}

std::set<int> counts_of(CollectMode collect) { return collect == CollectMode::kSerial ? std::set{1} : worker_counts(); }

// configure() would load MuJoCo, which listing the rows must not need.
int environments_of(const Settings& options) {
  const ActionKind actions = options.text("--env") == kHalfCheetah ? ActionKind::kContinuous : ActionKind::kDiscrete;
  for (const RulePreset& preset : presets_of(options.text("--algorithm"), options.text("--env"), actions)) {
    if (!options.text("--preset").empty() && preset.name != options.text("--preset")) continue;
    if (preset.environments > 0) return preset.environments;
    break;
  }
  return RunConfiguration().environments;
}

void register_cpu_modes(const Settings& serial, const std::string& suffix) {
  const int environments = environments_of(serial);
  std::set<int> even_counts = worker_counts();
  std::erase_if(even_counts, [environments](int workers) { return environments % workers != 0; });
  const std::string algorithm = serial.text("--algorithm");
  for (const auto collect : {CollectMode::kSerial, CollectMode::kThreads, CollectMode::kProcesses, CollectMode::kMpi}) {
    const std::string stem =
        algorithm + "/round/" + name_of(collect) + (is_table_algorithm(algorithm) ? "_rollouts" : "");
    for (const int workers : counts_of(collect)) {
      Settings options = serial;
      give_mode({.collect = collect}, workers, options);
      register_workers(stem, workers, collect == CollectMode::kMpi ? workers : 0, suffix, rounds_of(options));
    }
    const auto configured = [serial] { return configure(serial); };
    register_sweep(stem, {.collect = collect}, environments, even_counts, configured, measure, suffix);
  }
}

void register_algorithm(const std::string& algorithm) {
  const Settings serial = costly_options(algorithm);
  const std::string cost = serial.text("--env") == kHalfCheetah ? kHalfCheetah : serial.text("--step-cost");
  const std::string suffix = "/" + cost;
  register_auto(cheap_options(algorithm), "");
  register_cpu_modes(serial, suffix);
  Settings on_gpu = serial;
  on_gpu.set("--device", "cuda");
  register_gpu(algorithm + "/round/gpu_learner", on_gpu, suffix);
  register_auto(serial, suffix);
}

void register_table(const std::string& algorithm) {
  for (const auto collect : {CollectMode::kSerial, CollectMode::kThreads, CollectMode::kProcesses, CollectMode::kMpi}) {
    for (const int workers : counts_of(collect)) {
      Settings options;
      options.set("--preset", kBasicTable);
      options.set("--algorithm", algorithm);
      options.set("--step-cost", "busy:1us");
      options.set("--collect", name_of(collect));
      options.set("--workers", workers);
      std::string stem = algorithm + "/round/" + name_of(collect) + "_agents";
      if (collect != CollectMode::kSerial) stem.append("_").append(name_of(configure_table(options).agreement));
      const bool mpi = collect == CollectMode::kMpi;
      if (mpi) options.set("--local-updates", kLocalAgentSteps);
      register_workers(stem, workers, mpi ? workers : 0, "/busy:1us",
                       [options](benchmark::State& state) { measure_table(state, options); });
    }
  }
}

// These are the modes that a Python environment gets.
void register_table_from_rollouts(const std::string& algorithm, const std::string& step_cost) {
  Settings options;
  options.set("--final-episodes", 0);
  options.set("--algorithm", algorithm);
  options.set("--step-cost", step_cost);
  options.set("--env", "Taxi-v4");
  options.set("--warmup-rounds", 1);
  register_cpu_modes(options, step_cost == "none" ? "" : "/" + step_cost);
  if (step_cost != "none") register_auto(options, "_rollouts/" + step_cost);
}

}  // namespace

void register_costly_rounds() {
  register_workers("ppo/round/serial", 1, 0, "/preset:fast", rounds_of(options_of(find_cell("ppo", {}), 1)));
  for (const std::string_view algorithm : rule_names()) register_algorithm(std::string(algorithm));
  for (const std::string_view algorithm : tabular_rule_names()) {
    register_table(std::string(algorithm));
    register_table_from_rollouts(std::string(algorithm), "none");
    register_table_from_rollouts(std::string(algorithm), "busy:20us");
  }
}

}  // namespace prl
