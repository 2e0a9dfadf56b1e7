#include <algorithm>
#include <limits>

#include "device/learning/table_training_run.hpp"
#include "device/platform/cuda_device.hpp"
#include "runner/tabular/tabular_checkpoint.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {
namespace {

TableKernel kernel_of(const TabularConfiguration& c) {
  if (c.experience == Experience::kModel) return TableKernel::kModel;
  if (c.experience == Experience::kPool) return TableKernel::kPool;
  return c.setting.rule == TabularRule::kSarsa ? TableKernel::kSarsaAgents : TableKernel::kQLearningAgents;
}

TableTrainingSetting kernel_setting_of(const TabularParts& parts) {
  const TabularConfiguration& c = parts.configuration;
  const double power = std::min<double>(c.setting.step_size.exponent(), std::numeric_limits<float>::max());
  return {.kernel = kernel_of(c),
          .threads = static_cast<std::uint32_t>(c.experience == Experience::kAgents ? c.agents : c.batch),
          .bootstrap = parts.bootstrap(),
          .constant_step = c.setting.step_size(1),
          .step_power = static_cast<float>(power),
          .epsilon = c.setting.epsilon,
          .walk = c.setting.walk,
          .seed = c.setting.seed};
}

std::unique_ptr<TableTrainingRun> start_kernels(const TabularParts& parts, const TableTrainingSetting& setting) {
  if (!parts.mode.needs_gpu) return table_training_on_host(parts.table, setting, parts.pool);
  const CudaDeviceAnswer answer = find_cuda_device();
  if (!answer.device) throw DeviceError(answer.reason + "; --gpu-kernels host runs the same code on the CPU");
  return table_training_on_device(parts.table, setting, parts.pool);
}

}  // namespace

void run_table_on_gpu(const TabularParts& parts) {
  const TabularConfiguration& c = parts.configuration;
  TabularResult& result = parts.result;
  const double begin_seconds = monotonic_seconds();
  const TableTrainingSetting setting = kernel_setting_of(parts);
  const std::unique_ptr<TableTrainingRun> run = start_kernels(parts, setting);

  std::vector<DeviceAgent> agents;
  const auto add_agents = [&](RunState& state) {
    agents = run->agents();
    if (setting.has_agents()) state.add("GPU agents", std::span(agents));
  };
  if (parts.goes_on()) {
    RunState state;
    add_agents(state);
    restore_state(c, state);
    run->restore(parts.storage.q.data(), parts.storage.visits.data(), agents.data());
  }

  constexpr std::uint64_t kLaunchesBetweenStopChecks = 64;
  const double start_seconds = monotonic_seconds();
  result.start_up_seconds += start_seconds - begin_seconds;
  bool reached = false;
  while (result.steps < c.steps && !reached && !parts.stop.load()) {
    const std::uint64_t next_look = std::min(c.steps, (result.steps / c.look_every + 1) * c.look_every);
    while (result.steps < next_look && !parts.stop.load()) {
      const std::uint64_t last = std::min(next_look, result.steps + kLaunchesBetweenStopChecks * setting.threads);
      run->step(result.steps, last);
      result.steps = last;
    }
    result.updates = result.steps;
    std::ranges::copy(run->values(), parts.storage.q.begin());
    if (!c.checkpoint.file.empty()) std::ranges::copy(run->visits(), parts.storage.visits.begin());
    reached = parts.looker.look(result.steps, monotonic_seconds() - start_seconds);
    if (result.steps % c.look_every == 0) keep_shared_table(parts, result.steps / c.look_every, add_agents);
  }
  result.seconds = monotonic_seconds() - start_seconds;
  keep_last_shared_table(parts, add_agents);
}

}  // namespace prl
