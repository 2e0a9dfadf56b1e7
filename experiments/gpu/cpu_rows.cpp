#include "experiments/gpu/cpu_rows.hpp"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <string>

#include "core/numerics/aligned_buffer.hpp"
#include "device/rollouts/rollout_network.hpp"

namespace prl::gpu {
namespace {

// This many environments fill the SIMD tiles and still stay in the caches.
constexpr int kEnvironments = 256;

void time_rollout(const char* name, int width, int steps, Report& report) {
  const EnvironmentEntry& environment = *find_environment(name);
  const NetworkLayout layout = network_of(environment.info(), width);
  const std::vector<float> parameters = parameters_of(layout);
  const SegmentLayout rollout{steps, layout.spec.observation_size, layout.spec.action_size()};
  AlignedBuffer<std::byte> blocks(rollout.block_bytes() * kEnvironments);
  const auto actor = environment.actors({.layout = layout, .seed = kSeed, .step_cost = {}})(0, kEnvironments);
  const std::atomic<bool> never_stop{false};
  const double seconds = median_of(5, [&] {
    const auto begin = std::chrono::steady_clock::now();
    actor->collect(parameters.data(), SegmentView(rollout, blocks.data(), 0, kEnvironments), never_stop);
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  });
  std::string row = width == kRolloutWidth ? "cpu/rollout_64x64/" : "cpu/rollout_256x256/";
  row.append(name).append("/environments:").append(std::to_string(kEnvironments));
  report.time(row, seconds, "steps/s", static_cast<double>(kEnvironments) * steps);
}

}  // namespace

void time_cpu_rollouts(const Place& place, Report& report) {
  for (const char* name : {"CartPole-v1", "Pendulum-v1"}) {
    for (const int width : {kRolloutWidth, kWideWidth}) time_rollout(name, width, place.host ? 4 : 128, report);
  }
}

}  // namespace prl::gpu
