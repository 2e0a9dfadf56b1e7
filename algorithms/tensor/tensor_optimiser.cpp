#include "algorithms/tensor/tensor_optimiser.hpp"

#include <optional>
#include <utility>

namespace prl {
namespace {

// The fused Adam gives a tensor of up to 65,536 floats to one block of threads, which steps 2,048 at a time. One launch
// takes up to 36 tensors.
std::vector<torch::Tensor> pieces_for_adam(const torch::Tensor& flat) {
  constexpr std::int64_t kAtOnce = 2048;
  constexpr std::int64_t kMostPieces = 32;
  const std::int64_t turns = (flat.numel() - 1) / (kAtOnce * kMostPieces) + 1;
  return flat.split(turns * kAtOnce);
}

}  // namespace

TensorOptimiser::TensorOptimiser(torch::Tensor parameters, torch::Tensor gradient, const OptimiserSetting& setting)
    : setting_(setting), parameters_(std::move(parameters)), gradient_(std::move(gradient)) {
  if (setting.max_gradient_norm > 0.0F) {
    norm_offset_ = torch::full({}, 1e-6F / setting.max_gradient_norm, parameters_.options());
  }
  if (setting.kind == OptimiserKind::kRmsProp) {
    averages_ = {{"mean square", torch::zeros_like(parameters_)}};
    return;
  }
  averages_ = {{"first moment", torch::zeros_like(parameters_)}, {"second moment", torch::zeros_like(parameters_)}};
  pieces_ = {pieces_for_adam(parameters_), pieces_for_adam(gradient_), pieces_for_adam(averages_[0].tensor),
             pieces_for_adam(averages_[1].tensor)};
}

void TensorOptimiser::step(const torch::Tensor& words) {
  std::optional<torch::Tensor> divisor;
  if (norm_offset_.defined()) {
    divisor = norm_offset_.add(gradient_.norm(), 1.0 / static_cast<double>(setting_.max_gradient_norm)).clamp_min_(1.0);
  }
  if (setting_.kind == OptimiserKind::kRmsProp) {
    if (divisor) gradient_.div_(*divisor);
    step_rmsprop(words[0]);
    return;
  }
  const AdamSetting& adam = setting_.adam;
  const std::vector<torch::Tensor> numbers(pieces_[0].size(), words[1]);
  at::_fused_adam_(pieces_[0], pieces_[1], pieces_[2], pieces_[3], {}, numbers, words[0],
                   static_cast<double>(adam.beta1), static_cast<double>(adam.beta2), /*weight_decay=*/0.0,
                   static_cast<double>(adam.epsilon), /*amsgrad=*/false, /*maximize=*/false, divisor);
}

void TensorOptimiser::step_rmsprop(const torch::Tensor& learning_rate) {
  const auto decay = static_cast<double>(setting_.rmsprop.decay);
  const torch::Tensor& mean_square = averages_[0].tensor;
  mean_square.mul_(decay).addcmul_(gradient_, gradient_, 1.0 - decay);
  const torch::Tensor root = (mean_square + static_cast<double>(setting_.rmsprop.epsilon)).sqrt_();
  parameters_.addcdiv_(gradient_ * learning_rate, root, -1.0);
}

}  // namespace prl
