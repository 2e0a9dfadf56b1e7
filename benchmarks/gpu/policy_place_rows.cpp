
#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "benchmarks/gpu/rows.hpp"

namespace prl::gpu {
namespace {

std::vector<float> floats_of(const TimeMajorSegment& segment) {
  const std::size_t count =
      segment_floats({segment.steps, segment.environments, segment.observation_size, segment.action_size});
  return {segment.observations, segment.observations + count};
}

void compare(const Place& place, Report& report, const EnvironmentInfo& info, int width, int count) {
  const NetworkLayout layout = network_of(info, width);
  const std::vector<float> parameters = parameters_of(layout);
  PolicyRolloutSetting setting{info.name, kSeed, count, place.host ? 2 : 128};
  const std::string size = std::to_string(width) + "x" + std::to_string(width);
  const std::string of = size + "/" + std::string(info.name);
  const auto run_with = [&](RolloutLaunches launches) {
    setting.launches = launches;
    auto run = place.rollouts(setting, layout);
    run->collect(parameters.data());
    return run;
  };
  const auto inside = run_with(RolloutLaunches::kWholeSegment);
  const auto outside = run_with(RolloutLaunches::kEachStep);
  const TimeMajorSegment &a = inside->segment(), &b = outside->segment();
  const std::vector<float> expected = floats_of(a), seen = floats_of(b);
  report.check("policy_outside/" + of + "/environments:" + std::to_string(count),
               expected == seen && std::equal(a.ends, a.ends + a.rows(), b.ends), largest_difference(expected, seen));
}

}  // namespace

void compare_policy_places(const Place& place, Report& report) {
  for (const char* name : {"CartPole-v1", "Pendulum-v1"}) {
    const EnvironmentInfo info = find_environment(name)->info();
    for (const int width : {64, 256}) {
      for (const int count : place.host ? std::vector{70} : std::vector{1 << 10, 1 << 12, 1 << 15}) {
        compare(place, report, info, width, count);
      }
    }
  }
}

}  // namespace prl::gpu
