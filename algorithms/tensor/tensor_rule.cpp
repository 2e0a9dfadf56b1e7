#include "algorithms/tensor/tensor_rule.hpp"

#include <cstdint>

#include "algorithms/tensor/tensor_device.hpp"

namespace prl {
namespace {

torch::Device device_of(const ResidentRollouts& rollouts) {
  return rollouts.on_device() ? torch_gpu_device() : torch::Device(torch::kCPU);
}

void copy_to_host(CopyPurpose purpose, const torch::Tensor& tensor, std::span<float> to) {
  in_one_line([&] { copy_out(purpose, tensor.narrow(0, 0, static_cast<std::int64_t>(to.size())), to.data()); });
}

}  // namespace

SegmentTensors::SegmentTensors(const TimeMajorSegment& segment, torch::Device device)
    : observations(
          view_of(segment.observations, {static_cast<std::int64_t>(segment.rows()), segment.observation_size}, device)),
      actions(view_of(segment.actions, {static_cast<std::int64_t>(segment.rows()), segment.action_size}, device)),
      log_probs(view_of(segment.log_probs, {static_cast<std::int64_t>(segment.rows())}, device)),
      values(view_of(segment.values, {static_cast<std::int64_t>(segment.rows())}, device)),
      ends(torch::from_blob(segment.ends, {segment.steps, segment.environments},
                            torch::TensorOptions(torch::kUInt8).device(device))) {
  if (segment.cut_observations != nullptr) {
    cut_observations = view_of(segment.cut_observations, observations.sizes(), device);
  }
}

TensorRule::TensorRule(const NetworkLayout& layout, const OptimiserSetting& optimiser, const LearnerPlan& plan,
                       ResidentRollouts& rollouts)
    : layout_(layout),
      rollouts_(rollouts),
      rows_(static_cast<std::int64_t>(rollouts.resident_segment().rows())),
      device_(device_of(rollouts)),
      gradient_(torch::zeros({static_cast<std::int64_t>(layout.parameter_count)},
                             torch::TensorOptions(torch::kFloat32).device(device_))),
      parameters_(view_of(rollouts.resident_parameters(), gradient_.sizes(), device_)),
      segment_(rollouts.resident_segment(), device_),
      network_(layout, rollouts.resident_parameters(), device_),
      optimiser_(parameters_, optimiser, plan.total_rounds) {
  network_.accumulate_in(gradient_.data_ptr<float>());
}

void TensorRule::start(std::span<const float> parameters) {
  in_one_line([&] { counted_copy(CopyPurpose::kWeights, view_of(parameters.data(), parameters_.sizes()), parameters_); });
}

void TensorRule::learn() {
  in_one_line([&] {
    learn_segment();
    optimiser_.finish_round();
  });
}

void TensorRule::descend(const torch::Tensor& loss) {
  gradient_.zero_();
  loss.backward();
  optimiser_.step(gradient_);
}

void TensorRule::copy_parameters(std::span<float> to) const { copy_to_host(CopyPurpose::kWeights, parameters_, to); }
void TensorRule::copy_gradient(std::span<float> to) const { copy_to_host(CopyPurpose::kGradients, gradient_, to); }

void TensorRule::copy_optimiser(TensorOptimiserState& to) const {
  in_one_line([&] { optimiser_.copy_state(to); });
}

void TensorRule::restore_optimiser(const TensorOptimiserState& from) {
  in_one_line([&] { optimiser_.restore_state(from); });
}

std::optional<double> TensorRule::explained_variance(const torch::Tensor& returns, const torch::Tensor& values) {
  const torch::Tensor targets = returns.to(torch::kFloat64);
  const auto variance = targets.var(false).item<double>();
  if (variance <= 1e-12 * targets.square().mean().item<double>()) return std::nullopt;
  return 1.0 - (targets - values).var(false).item<double>() / variance;
}

}  // namespace prl
