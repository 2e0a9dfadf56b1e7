// The GPU's kernels alone, all timed by the device's events, without copies. training_round has whole rounds on a GPU.
//
//   gpu/rollout_64x64|rollout_256x256/ENV/environments:N   128 steps of each environment, with the policy's inference
//   gpu/q_learning_agents|sarsa_agents|q_learning_model/states:N   32 updates of one table by each of 65,536 threads
//
// A row that ends in /kernels:host runs the same kernel on the CPU, at a small size. It says nothing of a GPU.
#include <cstdint>
#include <exception>
#include <string>

#include "algorithms/networks/initialisation.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/preset_network.hpp"
#include "device/learning/table_training_run.hpp"
#include "device/platform/cuda_device.hpp"
#include "device/rollouts/policy_rollout_run.hpp"
#include "envs/tabular/random_mdp.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 11;

void time_rollouts(benchmark::State& state, bool on_host, const PolicyRolloutSetting& setting, int width) {
  NetworkSpec spec = preset_for("tuned", setting.environment).network;
  spec.hidden = {width, width};
  const NetworkLayout layout(spec);
  AlignedBuffer<float> parameters(layout.parameter_count);
  initialise_parameters(layout, kSeed, parameters.span());
  const auto run = on_host ? policy_rollouts_on_host(setting, layout) : policy_rollouts_on_device(setting, layout);

  run->collect(parameters.data());  // the driver loads a kernel at its first launch
  while (state.KeepRunning()) state.SetIterationTime(run->collect(parameters.data()));
  set_rate(state, "steps/s", static_cast<double>(state.iterations()) * setting.environments * setting.steps);
  state.SetLabel(std::string(run->arithmetic()));
}

void time_table(benchmark::State& state, bool on_host, TableKernel kernel, int states) {
  const TransitionTable table = random_mdp({states, 4, 4, 3});
  const TableTrainingSetting setting{.kernel = kernel,
                                     .threads = on_host ? 128U : 65'536U,
                                     .bootstrap = {table.actions(), 0.8, 1},
                                     .step_power = 0.7F,
                                     .epsilon = {0.1, 0.1, 1.0},
                                     .walk = {.episode_limit = 20},
                                     .seed = kSeed};
  const auto run = on_host ? table_training_on_host(table, setting, {}) : table_training_on_device(table, setting, {});

  const std::uint64_t steps = std::uint64_t{32} * setting.threads;
  run->step(0, steps);
  std::uint64_t done = steps;
  while (state.KeepRunning()) {
    state.SetIterationTime(run->step(done, done + steps));
    done += steps;
  }
  set_rate(state, "updates/s", static_cast<double>(done - steps));
}

// `measure` gets the state, `on_host` and the `arguments`.
template <typename Measure, typename... Arguments>
void register_row(const std::string& name, bool on_host, Measure measure, Arguments... arguments) {
  const auto row = [=](benchmark::State& state) {
    if (!on_host) {
      const CudaDeviceAnswer answer = find_cuda_device();
      if (!answer.device) return skip_as_not_run(state, answer.reason);
    }
    try {
      measure(state, on_host, arguments...);
    } catch (const std::exception& error) {
      return state.SkipWithError(error.what());
    }
    if (on_host) state.SetLabel(kHostKernelsLabel);
  };
  benchmark::RegisterBenchmark(("gpu/" + name + (on_host ? "/kernels:host" : "")).c_str(), row)->UseManualTime();
}

void register_rollouts(const char* environment, int width) {
  const std::string size = std::to_string(width) + "x" + std::to_string(width);
  const std::string stem = "rollout_" + size + "/" + environment + "/environments:";
  for (const int environments : {4'096, 16'384, 65'536, 262'144}) {
    const PolicyRolloutSetting setting{environment, kSeed, environments, 128};
    register_row(stem + std::to_string(environments), false, time_rollouts, setting, width);
  }
  register_row(stem + "64", true, time_rollouts, PolicyRolloutSetting{environment, kSeed, 64, 2}, width);
}

void register_table(const std::string& name, TableKernel kernel) {
  for (const int states : {16, 4'096, 262'144}) {
    register_row(name + "/states:" + std::to_string(states), false, time_table, kernel, states);
  }
  register_row(name + "/states:16", true, time_table, kernel, 16);
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  for (const int width : {64, 256}) {
    for (const char* environment : {"CartPole-v1", "Pendulum-v1"}) prl::register_rollouts(environment, width);
  }
  prl::register_table("q_learning_agents", prl::TableKernel::kQLearningAgents);
  prl::register_table("sarsa_agents", prl::TableKernel::kSarsaAgents);
  prl::register_table("q_learning_model", prl::TableKernel::kModel);
  return prl::run_benchmarks(argc, argv);
}
