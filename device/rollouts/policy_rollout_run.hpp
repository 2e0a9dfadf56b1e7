// Segments of a policy, collected on the device or, as its check, by the same body on the host.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/policies/network_layout.hpp"
#include "core/rollouts/resident_rollouts.hpp"
#include "device/platform/thread_index.hpp"
#include "device/rollouts/kept_environments.hpp"

namespace prl {

struct PolicyRolloutSetting {
  std::string_view environment;
  std::uint64_t seed = 0;
  int environments = 0;
  int steps = 0;                  // of a segment
  bool cut_observations = false;  // whether segments keep what bootstrap values belong to
  std::optional<double> solved_return = std::nullopt;  // what ended_episodes() looks for
  const EnvironmentStates* resumed = nullptr;          // where the environments start; read by the constructor alone
  bool stagger_resets = false;
};

// Of the last segment, [T][N] each; targets are the returns of generalised advantages, or V-trace's v_t.
struct SegmentReturns {
  double seconds = 0.0;  // of the kernel
  std::vector<float> advantages;
  std::vector<float> targets;
};

class PolicyRolloutRun : public ResidentRollouts {
 public:
  // Of the networks' products: "fp32", with the bits of the processor's policy, for hidden layers of 64 units; half
  // precision on tensor cores, within bounds of it, for 256 (device/networks/wide_forward.hpp).
  virtual std::string_view arithmetic() const = 0;

  // One segment with `parameters` (flat, NetworkLayout); episodes go on where the last one left them. Returns the seconds
  // of the kernels, on the device by its own events, without copies. Throws DeviceError.
  virtual double collect(const float* parameters) = 0;
  // The same with the last collect()'s parameters, which need not cross again.
  virtual double collect_resident() = 0;

  // The last segment, on the host; valid until the next one.
  virtual const TimeMajorSegment& segment() = 0;

  // Where the environments stand after the last segment.
  virtual KeptEnvironments environments() const = 0;

  // Computed where the segment lies (device/learning/returns.hpp), and copied. `log_ratios`: [T][N], on the host.
  virtual SegmentReturns generalised_advantage(float gamma, float lambda) = 0;
  virtual SegmentReturns vtrace(const float* log_ratios, const VtraceCoefficients& coefficients) = 0;
};

// The same for a run whose hidden layers have `width` units.
std::string_view rollout_arithmetic(int width);

// From new episodes, or `resumed`, on. Throw std::invalid_argument for an unknown environment, a network that no
// kernel knows, or less than one environment or step; DeviceError where there is no device or it has too little memory.
std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_device(const PolicyRolloutSetting& setting,
                                                            const NetworkLayout& layout);
std::unique_ptr<PolicyRolloutRun> policy_rollouts_on_host(const PolicyRolloutSetting& setting,
                                                          const NetworkLayout& layout,
                                                          ThreadOrder order = ThreadOrder::kForwards);

// Of a run's segments: sizes, and which fields there are.
struct SegmentShape {
  int steps = 0;
  int environments = 0;
  int observation_size = 0;
  int action_size = 0;
  bool cut_observations = false;
};
template <typename E>
SegmentShape segment_shape(const PolicyRolloutSetting& setting) {
  return {setting.steps, setting.environments, E::kObservationSize, E::kActionSize, setting.cut_observations};
}

// A time-major segment in the host's memory.
class HostSegment {
 public:
  explicit HostSegment(const SegmentShape& shape);
  HostSegment(const HostSegment&) = delete;
  HostSegment& operator=(const HostSegment&) = delete;

  const TimeMajorSegment& view() const { return view_; }
  // All floats, field after field, in the order of TimeMajorSegment's members.
  std::vector<float>& floats() { return floats_; }
  std::vector<std::uint8_t>& ends() { return ends_; }

 private:
  std::vector<float> floats_;
  std::vector<std::uint8_t> ends_;
  TimeMajorSegment view_;
};

// The view of a segment whose fields lie one after the other from `floats` on, in the order of its members.
TimeMajorSegment place_segment(const SegmentShape& shape, float* floats, std::uint8_t* ends);
// How many floats that is.
std::size_t segment_floats(const SegmentShape& shape);

}  // namespace prl
