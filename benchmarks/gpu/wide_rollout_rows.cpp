
#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include "benchmarks/gpu/kernels/rollout_replay.hpp"
#include "benchmarks/gpu/rows.hpp"
#include "device/networks/wide_forward.hpp"

namespace prl::gpu {

void check_wide_rollouts(const Place& place, Report& report) {
  for (const EnvironmentEntry* entry : environments()) {
    const EnvironmentInfo info = entry->info();
    const NetworkLayout layout = network_of(info, kWideWidth);
    const std::vector<float> parameters = parameters_of(layout);
    const PolicyRolloutSetting setting{info.name, kSeed, place.host ? 70 : 300, place.host ? 3 : 110};
    const auto run = place.rollouts(setting, layout);
    const auto replay = rollout_replay(setting, layout);
    bool good = true;
    double largest = 0.0;
    for (int segment = 0; segment < 2; ++segment) {
      run->collect(parameters.data());
      const ReplayDifference seen = replay->follow(parameters.data(), run->segment());
      good = good && seen.same_environments && seen.log_probs < kWideLogProbTolerance && seen.values < kWideTolerance &&
             seen.actions < kWideTolerance;
      largest = std::isnan(seen.largest()) ? seen.largest() : std::max(largest, seen.largest());
    }
    report.check("rollout_256x256/" + std::string(info.name), good, largest);
  }
}

}  // namespace prl::gpu
