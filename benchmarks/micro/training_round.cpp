// One whole training round of PPO on Pendulum-v1, collecting and then learning. Preset d4 with 16 environments, in every
// mode that `prl list` has for PPO, by number of workers:
//
//   ppo/round/MODE/workers:W              steps as they are: nanoseconds, so that learning takes most of the round
//   ppo/round/MODE/workers:W/wait:100us   a step blocks for 100 us, so that collecting does
//
// Every preset on one core and on two, which collect and learn both:
//
//   ppo/end_to_end/PRESET/environments:N/cores:1|2
//
// MODE: serial, threads, processes, mpi, where one learner waits for its workers, and what is put behind that:
//   _remote      the learner chooses the actions, a message each step
//   _split       every worker computes gradients, which are summed
//   _server      every worker learns from its own steps and meets the others at a parameter server after each round
//   _gossip      the same with its neighbours on a ring
//   _hogwild     every worker steps shared parameters without locks
//   _pipelined   the next round is collected while the learner learns from the last one
//   _free        nobody waits for anybody; a round is then as many segments as there are workers
//
// A round begins and ends at worker 0, whose time is therefore that of the slowest worker where they wait for each other.
// `communication` is the share of the time spent on moving data, without waiting for it. MPI jobs that have more ranks
// than workers, which serve parameters or learn, say so: ranks:N. Rounds collected by a GPU are experiments/gpu's subject.
#include <algorithm>
#include <atomic>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/isolated_rounds.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "runner/config/cell_matrix.hpp"
#include "runner/io/machine.hpp"
#include "runner/launch/cell_assembly.hpp"

namespace prl {
namespace {

constexpr std::string_view kEnvironment = "Pendulum-v1";
constexpr int kMpiRounds = 4;

std::string mode_name(const ParallelMode& mode) {
  std::string name = name_of(mode.collect);
  if (mode.inference == InferencePlace::kLearner) name += "_remote";
  if (mode.agreement == Agreement::kAllReduce) {
    name += "_split";
  } else if (mode.agreement != Agreement::kNone) {
    name += "_" + name_of(mode.agreement);
  }
  if (mode.schedule == Schedule::kPipelined) name += "_pipelined";
  if (mode.schedule == Schedule::kFreeRunning) name += "_free";
  return name;
}

RunConfiguration configuration_of(std::string_view preset_name) {
  const RulePreset preset = preset_for(preset_name, kEnvironment);
  RunConfiguration c;
  c.environment = kEnvironment;
  c.preset = preset.name;
  c.steps_per_round = preset.steps_per_round;
  c.warmup_rounds = 1;
  c.network = preset.network;
  c.rule = preset.setting;
  return c;
}

RunConfiguration configuration_of(const ParallelMode& mode, int workers, const StepCost& cost) {
  const bool split = mode.agreement == Agreement::kAllReduce;
  RunConfiguration c = configuration_of("d4");
  c.collect = mode.collect;
  c.workers = workers;
  c.inference = mode.inference;
  c.agreement = mode.agreement;
  c.schedule = mode.schedule;
  c.learner_threads = split && mode.collect == CollectMode::kThreads ? workers : 1;
  c.shards = split ? workers : 1;
  c.step_cost = cost;
  return c;
}

// On two cores, two threads collect; then each learns one of the two networks, or half of a minibatch where there is one.
RunConfiguration configuration_of(std::string_view preset, int environments, int cores) {
  RunConfiguration c = configuration_of(preset);
  c.collect = cores == 1 ? CollectMode::kSerial : CollectMode::kThreads;
  c.workers = cores;
  c.environments = environments;
  c.learner_threads = cores;
  c.shards = c.network.shared_trunk ? cores : 1;
  return c;
}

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
  for (double& seconds : measurements.seconds) {
    RoundOutcome outcome;
    rounds.run_round(stop, outcome);
    seconds = outcome.seconds.total();
    total_seconds += seconds;
  }
  measurements.communication_share = moving_seconds(rounds.communication()) / total_seconds;
}

// Steps are chosen and waited for by the workers that collect, gradients computed by those that learn; where one learner
// does not wait for them, at the same time. Moving data and everything else could in principle be done meanwhile.
void require_round(benchmark::State& state, const RunConfiguration& c) {
  const NetworkLayout layout(c.network);
  const int cores = cores_at_work(c.workers);
  const int acting = c.inference == InferencePlace::kLearner ? 1 : cores;
  const int learning = c.agreement == Agreement::kNone ? cores_at_work(c.learner_threads) : cores;
  const double steps = c.steps_per_round;
  const double samples = steps * std::get<PpoSetting>(c.rule).epochs;
  const double acting_flops = steps * forward_flops(layout) / acting;
  const double learning_flops = samples * gradient_flops(layout) / learning;
  const double waiting_seconds = steps / c.workers * c.step_cost.seconds_per_step;
  const bool at_once = c.schedule != Schedule::kLockStep && c.agreement == Agreement::kNone;
  require(state, {.flops = at_once ? std::max(acting_flops, learning_flops) : acting_flops + learning_flops,
                  .waiting_seconds = at_once ? 0.0 : waiting_seconds,
                  .overlapped_waiting_seconds = at_once ? waiting_seconds : 0.0,
                  .cores = std::max(acting, learning)});
}

void report(benchmark::State& state, const RunConfiguration& c, const RoundMeasurements& measurements) {
  auto seconds = measurements.seconds.begin();
  while (state.KeepRunning()) state.SetIterationTime(*seconds++);
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * c.steps_per_round);
  state.counters["communication"] = measurements.communication_share;
  if (c.oversubscribed(describe_machine())) state.SetLabel("oversubscribed");
  require_round(state, c);
}

void measure(benchmark::State& state, RunConfiguration c) {
  // While the last round is learned from, the next one is collected, as in any other round of a run.
  c.rounds = static_cast<long>(state.max_iterations) + (c.pipelined() ? 1 : 0);
  const NetworkLayout layout(c.network);
  const EnvironmentEntry& environment = *find_environment(c.environment);
  const auto run = [&](RoundMeasurements& measurements) {
    run_cell(c, layout, environment, [&](RoundRunner& rounds) { run_rounds(rounds, measurements); });
  };
  const auto count = static_cast<std::size_t>(state.max_iterations);
  if (c.collect == CollectMode::kMpi) {
    if (!can_start_mpi(state)) return;
    // Ranks that serve measure nothing; what they report is not printed.
    std::vector<double> seconds(count, 1.0);
    RoundMeasurements measurements{seconds, 0.0};
    run(measurements);
    report(state, c, measurements);
  } else {
    measure_in_child(count, run, [&](const RoundMeasurements& taken) { report(state, c, taken); });
  }
}

void register_round(const ParallelMode& mode, int workers, const std::string& cost) {
  const RunConfiguration c = configuration_of(mode, workers, parse_step_cost(cost));
  const int ranks = c.ranks();
  const bool more_ranks = mode.collect == CollectMode::kMpi && ranks != workers;
  const std::string name = "ppo/round/" + mode_name(mode) + "/workers:" + std::to_string(workers) +
                           (more_ranks ? "/ranks:" + std::to_string(ranks) : "") + (cost == "none" ? "" : "/" + cost);
  const auto function = [=](benchmark::State& state) { measure(state, c); };
  if (mode.collect == CollectMode::kMpi) {
    register_mpi(name, ranks, kMpiRounds, function);
  } else {
    register_local(name, function, Clock::kManual);
  }
}

void register_rounds(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kSerial) {
    for (const char* const cost : {"none", "wait:100us"}) register_round(mode, 1, cost);
    return;
  }
  const bool lock_step = mode.schedule == Schedule::kLockStep;
  register_round(mode, 2, "none");
  if (lock_step && (mode.agreement == Agreement::kNone || mode.agreement == Agreement::kAllReduce)) {
    register_round(mode, 4, "none");
  }
  if (mode.agreement != Agreement::kNone) return;
  register_round(mode, 4, "wait:100us");
  if (lock_step) register_round(mode, 16, "wait:100us");
}

void register_end_to_end(std::string_view preset, int environments) {
  for (const int cores : {1, 2}) {
    const std::string name = "ppo/end_to_end/" + std::string(preset) + "/environments:" + std::to_string(environments) +
                             "/cores:" + std::to_string(cores);
    const RunConfiguration c = configuration_of(preset, environments, cores);
    register_local(
        name, [=](benchmark::State& state) { measure(state, c); }, Clock::kManual);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const prl::Cell& cell : prl::all_cells()) {
    const bool measured = cell.available && cell.algorithm == "ppo" && cell.mode.collect != prl::CollectMode::kGpu;
    if (measured) prl::register_rounds(cell.mode);
  }
  for (const char* preset : {"d4", "sb3", "tuned", "fast"}) prl::register_end_to_end(preset, 16);
  prl::register_end_to_end("sb3", 4);
  return prl::run_benchmarks_of_ranks(argc, argv);
}
