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
// Preset tuned on two cores with a busy process on each, so that no worker can avoid one:
//
//   ppo/busy_neighbour/serial|learner_threads|processes_split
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
// `communication` is the share of the time spent on moving data, without waiting for it. The counters share_work,
// share_serial, share_uneven, share_transfer and share_synchronisation cover all threads. MPI jobs that have more ranks
// than workers, which serve parameters or learn, say so: ranks:N. round_matrix.cpp has the other algorithms, and the GPU.
#include <algorithm>
#include <list>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "benchmarks/micro/support/busy_neighbour.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/mpi_harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "benchmarks/micro/support/timed_rounds.hpp"
#include "parallel/transport/core_choice.hpp"
#include "runner/config/cell_matrix.hpp"

namespace prl {
namespace {

constexpr std::string_view kEnvironment = "Pendulum-v1";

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
  RunConfiguration c = configuration_of("d4");
  set_mode(mode, workers, c);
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

void measure(benchmark::State& state, const RunConfiguration& c) {
  if (time_rounds(state, c)) require_round(state, c);
}

void register_round(const ParallelMode& mode, int workers, const std::string& cost) {
  const RunConfiguration c = configuration_of(mode, workers, parse_step_cost(cost));
  register_workers("ppo/round/" + mode_name(mode), workers, mode.collect == CollectMode::kMpi ? mode_of(c).ranks : 0,
                   cost == "none" ? "" : "/" + cost, [=](benchmark::State& state) { measure(state, c); });
}

void register_more_workers(const ParallelMode& mode, const std::set<int>& present) {
  const auto configure = [] { return configuration_of("d4"); };
  register_sweep("ppo/round/" + mode_name(mode), mode, configure().environments, present, configure, measure);
}

void register_rounds(const ParallelMode& mode) {
  if (mode.collect == CollectMode::kSerial) {
    for (const char* const cost : {"none", "wait:100us"}) register_round(mode, 1, cost);
    register_more_workers(mode, {});
    return;
  }
  const bool lock_step = mode.schedule == Schedule::kLockStep;
  register_round(mode, 2, "none");
  if (lock_step && (mode.agreement == Agreement::kNone || mode.agreement == Agreement::kAllReduce)) {
    register_round(mode, 4, "none");
    register_more_workers(mode, {4});
  } else {
    register_more_workers(mode, {});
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

void register_beside_busy_neighbours(const std::string& mode, const RunConfiguration& c) {
  const auto measure_crowded = [c](benchmark::State& state) {
    const ConfinedCores cores(cores_at_work(2));
    std::list<BusyNeighbour> neighbours;
    for (std::size_t cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
      if (CPU_ISSET(cpu, &cores.cpus())) neighbours.emplace_back(cpu);
    }
    measure(state, c);
  };
  register_local("ppo/busy_neighbour/" + mode, measure_crowded, Clock::kManual);
}

void register_busy_machine() {
  RunConfiguration c = configuration_of("tuned", 16, 1);
  register_beside_busy_neighbours("serial", c);
  register_beside_busy_neighbours("learner_threads", configuration_of("tuned", 16, 2));
  set_mode({.collect = CollectMode::kProcesses, .agreement = Agreement::kAllReduce}, 2, c);
  register_beside_busy_neighbours("processes_split", c);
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
  prl::register_busy_machine();
  prl::register_round_matrix();
  return prl::run_benchmarks_of_ranks(argc, argv);
}
