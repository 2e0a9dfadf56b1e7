#include "algorithms/tensor/tensor_optimiser.hpp"

#include <algorithm>
#include <cmath>

#include "algorithms/optimisers/gradient_step.hpp"
#include "algorithms/tensor/tensor_device.hpp"
#include "algorithms/tensor/tensor_network.hpp"

namespace prl {

TensorOptimiser::TensorOptimiser(const torch::Tensor& parameters, const OptimiserSetting& setting, long total_rounds)
    : setting_(setting),
      total_rounds_(std::max(1L, total_rounds)),
      parameters_(parameters),
      first_moment_(torch::zeros_like(parameters)),
      second_moment_(torch::zeros_like(parameters)) {}

void TensorOptimiser::step(const torch::Tensor& gradient) {
  step(gradient, setting_.anneal_learning_rate ? annealed(setting_.learning_rate) : setting_.learning_rate);
}

void TensorOptimiser::step(const torch::Tensor& gradient, float learning_rate) {
  const torch::NoGradGuard no_gradient;
  torch::Tensor clipped = gradient;
  if (setting_.max_gradient_norm > 0.0F) {
    clipped = gradient * (static_cast<double>(setting_.max_gradient_norm) / (gradient.norm() + 1e-6)).clamp_max(1.0);
  }
  ++updates_;
  if (setting_.kind == OptimiserKind::kAdam) {
    step_adam(clipped, static_cast<double>(learning_rate));
  } else {
    step_rmsprop(clipped, static_cast<double>(learning_rate));
  }
}

void TensorOptimiser::copy_state(TensorOptimiserState& to) const {
  const auto copy = [](const torch::Tensor& moment, std::vector<float>& values) {
    values.resize(static_cast<std::size_t>(moment.numel()));
    copy_out(moment, values.data());
  };
  if (setting_.kind == OptimiserKind::kAdam) copy(first_moment_, to.first_moment);
  copy(second_moment_, to.second_moment);
  to.rounds = rounds_;
  to.updates = updates_;
}

void TensorOptimiser::restore_state(const TensorOptimiserState& from) {
  const auto restore = [](const std::vector<float>& values, const torch::Tensor& moment) {
    counted_copy(CopyPurpose::kControl, view_of(values.data(), moment.sizes()), moment);
  };
  if (setting_.kind == OptimiserKind::kAdam) restore(from.first_moment, first_moment_);
  restore(from.second_moment, second_moment_);
  rounds_ = from.rounds;
  updates_ = from.updates;
}

void TensorOptimiser::step_adam(const torch::Tensor& gradient, double learning_rate) {
  const auto beta1 = static_cast<double>(setting_.adam.beta1), beta2 = static_cast<double>(setting_.adam.beta2);
  const auto t = static_cast<double>(updates_);
  first_moment_.mul_(beta1).add_(gradient, 1.0 - beta1);
  second_moment_.mul_(beta2).addcmul_(gradient, gradient, 1.0 - beta2);
  const torch::Tensor root = second_moment_.sqrt().mul_(1.0 / std::sqrt(1.0 - std::pow(beta2, t)));
  parameters_.addcdiv_(first_moment_, root.add_(static_cast<double>(setting_.adam.epsilon)),
                       -learning_rate / (1.0 - std::pow(beta1, t)));
}

void TensorOptimiser::step_rmsprop(const torch::Tensor& gradient, double learning_rate) {
  const auto decay = static_cast<double>(setting_.rmsprop.decay);
  second_moment_.mul_(decay).addcmul_(gradient, gradient, 1.0 - decay);
  parameters_.addcdiv_(gradient, (second_moment_ + static_cast<double>(setting_.rmsprop.epsilon)).sqrt_(),
                       -learning_rate);
}

}  // namespace prl
