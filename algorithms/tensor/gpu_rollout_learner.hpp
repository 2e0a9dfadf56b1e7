// The GPU's learner of on-policy algorithms, which has one round's rollouts on the device.
//
// They are either those that prl's kernels have left there, or CPU workers', which one copy brings
// (staged_rollouts.hpp). Statistics of normalisation are kept where the rollouts arrive: here for the kernels' rollouts,
// and in the CPU's wrapper for the others.
#pragma once

#include <torch/torch.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "algorithms/tensor/gpu_learner.hpp"
#include "algorithms/tensor/staged_rollouts.hpp"
#include "algorithms/tensor/tensor_network.hpp"
#include "algorithms/tensor/tensor_returns.hpp"

namespace prl {

// A row for each (step, environment), as in core/rollouts/time_major_segment.hpp.
struct SegmentTensors {
  SegmentTensors(const TimeMajorSegment& segment, torch::Device device);
  TimeMajorSegment view() const;

  torch::Tensor observations;  // [T N][observation_size]
  torch::Tensor actions;       // [T N][action_size]
  torch::Tensor log_probs;     // [T N], like the next three
  torch::Tensor values;
  torch::Tensor rewards;
  torch::Tensor bootstrap;
  torch::Tensor cut_observations;  // [T N][observation_size]; undefined where they are not kept
  torch::Tensor ends;              // [T][N], bytes
};

class GpuRolloutLearner : public GpuLearner {
 public:
  void lose_steps(int first, int count) final;
  void finish_round() final { ++rounds_; }
  void pass_to_round(long finished) final { rounds_ = finished; }

 protected:
  // `name_of_rounds` is the one in the checkpoints of the CPU's learner.
  GpuRolloutLearner(const GpuLearnerParts& parts, std::unique_ptr<GpuQueue> queue, const OptimiserSetting& optimiser,
                    float gamma, const char* name_of_rounds);

  void take(const SegmentView& segment) final;
  void count_update(bool /*is_last*/) final { ++updates_; }
  void add_host_state(RunState& state) final;
  // Has all of PPO's terms (algorithms/ppo/fused_gradient.hpp), as means over the round's updates.
  Diagnostics diagnostics_of(const torch::Tensor& sums) const override;

  // The next five may be replayed. This one makes segment() what the losses are to see, and updates the statistics.
  void normalise();
  // Replaces the segment's values by `values`, and its bootstrap values by the network's.
  void take_own_values(const torch::Tensor& values);
  // Both estimators write advantages() and returns().
  void estimate_advantages(float lambda);
  void correct_by_vtrace(const torch::Tensor& log_ratios, const VtraceCoefficients& coefficients);
  void note_explained_variance(const torch::Tensor& values);
  // What those write.
  NamedTensors prepared() const;

  // Whether the rollouts lack values, since the kernels do not know the value head.
  bool lacks_values() const { return resident_ != nullptr && !layout().spec.value_hidden.empty(); }
  // Writes kStepWords for the update that comes `ahead` after the next one.
  void describe_update(int ahead, float* words) const;
  float annealed(float initial) const;

  long rounds() const { return rounds_; }
  ResidentRollouts* resident() const { return resident_; }
  const SegmentTensors& segment() const { return segment_; }
  const TensorNetwork& network() const { return network_; }
  const torch::Tensor& advantages() const { return advantages_; }
  const torch::Tensor& returns() const { return returns_; }

 private:
  void prepare_normalisation();
  RewardTensors reward_tensors() const;
  void take_estimates(const ReturnTensors& estimates) const;
  torch::Tensor by_step(const torch::Tensor& column) const { return column.view(segment_.ends.sizes()); }

  OptimiserSetting optimiser_setting_;
  float gamma_;
  const char* name_of_rounds_;
  ResidentRollouts* resident_;
  std::unique_ptr<StagedRollouts> staged_;  // null if the rollouts are resident
  SegmentTensors raw_;
  SegmentTensors segment_;  // raw_, with tensors of its own for what is normalised here
  TensorNetwork network_;
  torch::Tensor advantages_;
  torch::Tensor returns_;
  torch::Tensor running_returns_;  // discounted, of each environment; undefined if no statistics are kept here
  long rounds_ = 0;
  long updates_ = 0;
  // The host's copies, for checkpoints.
  std::vector<std::vector<float>> saved_averages_;
  std::vector<double> saved_returns_;
  std::vector<float> saved_statistics_;
  bool statistics_are_ahead_ = false;  // of the parameters, which they never are between rounds
};

}  // namespace prl
