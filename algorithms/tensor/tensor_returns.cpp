#include "algorithms/tensor/tensor_returns.hpp"

#include <cstdint>

namespace prl {
namespace {

torch::Tensor where_cut(const torch::Tensor& ends) {
  torch::Tensor cut = ends != 0;
  cut[-1].fill_(true);
  return cut;
}

// Row t is row t + 1 of `steps`. The last row wraps around, and is always cut.
torch::Tensor one_step_later(const torch::Tensor& steps) {
  return torch::cat({steps.slice(0, 1), steps.slice(0, 0, 1)});
}

torch::Tensor temporal_differences(const RewardTensors& steps, const torch::Tensor& cut, double gamma) {
  const torch::Tensor next_values = torch::where(cut, steps.bootstrap, one_step_later(steps.values));
  return steps.rewards + gamma * next_values - steps.values;
}

}  // namespace

torch::Tensor scan_backwards(const torch::Tensor& terms, const torch::Tensor& factors, const torch::Tensor& cut) {
  torch::Tensor sums = terms.clone();
  const torch::Tensor products = factors.masked_fill(cut, 0.0);
  const std::int64_t steps = terms.size(0);
  for (std::int64_t reach = 1; reach < steps; reach *= 2) {
    const torch::Tensor earlier = products.slice(0, 0, steps - reach);
    sums.slice(0, 0, steps - reach).add_(earlier * sums.slice(0, reach));
    earlier.copy_(earlier * products.slice(0, reach));
  }
  return sums;
}

ReturnTensors tensor_advantages(const RewardTensors& steps, float gamma, float lambda) {
  const torch::Tensor cut = where_cut(steps.ends);
  const torch::Tensor differences = temporal_differences(steps, cut, static_cast<double>(gamma));
  const torch::Tensor advantages = scan_backwards(differences, torch::full_like(differences, gamma * lambda), cut);
  return {advantages, advantages + steps.values};
}

ReturnTensors tensor_vtrace(const RewardTensors& steps, const torch::Tensor& log_ratios,
                            const VtraceCoefficients& coefficients) {
  const auto gamma = static_cast<double>(coefficients.gamma);
  const torch::Tensor cut = where_cut(steps.ends);
  const torch::Tensor differences = temporal_differences(steps, cut, gamma);
  const torch::Tensor ratios = log_ratios.exp();
  const torch::Tensor rho = ratios.clamp_max(coefficients.rho_bar);
  const torch::Tensor traces = coefficients.lambda * ratios.clamp_max(coefficients.c_bar);
  // The corrections are v_t - V(s_t).
  const torch::Tensor corrections = scan_backwards(rho * differences, gamma * traces, cut);
  const torch::Tensor later_corrections = one_step_later(corrections).masked_fill(cut, 0.0);
  return {rho * (differences + gamma * later_corrections), steps.values + corrections};
}

}  // namespace prl
