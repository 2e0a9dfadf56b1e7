// The host's form: the kernels' bodies, block by block.
#include "device/rollouts/policy_rollout_run.hpp"

#include <cstddef>

#include "device/platform/host_place.hpp"
#include "device/rollouts/policy_rollout_launch.hpp"
#include "device/rollouts/rollout_memory.hpp"

namespace prl {

std::size_t segment_floats(const SegmentShape& shape) {
  // log_probs, values, rewards and bootstrap have one float a row.
  const int observations = shape.cut_observations ? 2 : 1;
  return static_cast<std::size_t>(shape.steps) * static_cast<std::size_t>(shape.environments) *
         static_cast<std::size_t>(observations * shape.observation_size + shape.action_size + 4);
}

TimeMajorSegment place_segment(const SegmentShape& shape, float* floats, std::uint8_t* ends) {
  TimeMajorSegment view;
  view.steps = shape.steps;
  view.environments = shape.environments;
  view.observation_size = shape.observation_size;
  view.action_size = shape.action_size;
  const std::size_t rows = view.rows();
  view.observations = floats;
  view.actions = view.observations + rows * static_cast<std::size_t>(shape.observation_size);
  view.log_probs = view.actions + rows * static_cast<std::size_t>(shape.action_size);
  view.values = view.log_probs + rows;
  view.rewards = view.values + rows;
  view.bootstrap = view.rewards + rows;
  if (shape.cut_observations) view.cut_observations = view.bootstrap + rows;
  view.ends = ends;
  return view;
}

HostSegment::HostSegment(const SegmentShape& shape)
    : floats_(segment_floats(shape)),
      ends_(static_cast<std::size_t>(shape.steps) * static_cast<std::size_t>(shape.environments)),
      view_(place_segment(shape, floats_.data(), ends_.data())) {}

std::string_view rollout_arithmetic(int width) {
  return width == kWideWidth ? WideForward::kArithmetic : NarrowForward::kArithmetic;
}

std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_host(const PolicyRolloutSetting& setting,
                                                          const NetworkLayout& layout, ThreadOrder order) {
  const auto check_sizes = [&](const SegmentShape&, int) { require_rollout_memory(setting, 0, 0, 0); };
  return make_policy_rollouts<HostPlace>(setting, layout, check_sizes, order);
}

}  // namespace prl
