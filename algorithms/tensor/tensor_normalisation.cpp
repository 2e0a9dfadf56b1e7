#include "algorithms/tensor/tensor_normalisation.hpp"

#include <cstdint>
#include <vector>

#include "algorithms/tensor/tensor_returns.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

torch::Tensor part_of(const torch::Tensor& parameters, std::size_t offset, std::size_t size) {
  return parameters.narrow(0, static_cast<std::int64_t>(offset), static_cast<std::int64_t>(size));
}

torch::Tensor scaled_and_bounded(const torch::Tensor& values, const torch::Tensor& variances) {
  return (values * variances.clamp_min(0.0).add_(1e-8).rsqrt_()).clamp_(-kNormalisedBound, kNormalisedBound);
}

}  // namespace

torch::Tensor normalised_observations(const NetworkLayout& layout, const torch::Tensor& parameters,
                                      const torch::Tensor& observations) {
  const int size = layout.spec.vector_size();
  if (!layout.spec.normalise_observations || size == 0) return observations;
  const int image_words = layout.spec.observation_size - size;
  const torch::Tensor means = part_of(parameters, layout.buffers.means_offset(), area(size, 1));
  const torch::Tensor variances = part_of(parameters, layout.buffers.variances_offset(), area(size, 1));
  torch::Tensor vectors = scaled_and_bounded(observations.narrow(-1, image_words, size) - means, variances);
  if (image_words == 0) return vectors;
  return torch::cat({observations.narrow(-1, 0, image_words), vectors}, -1);
}

torch::Tensor normalised_rewards(const NetworkLayout& layout, const torch::Tensor& parameters,
                                 const torch::Tensor& rewards) {
  return scaled_and_bounded(rewards, part_of(parameters, layout.buffers.offset + layout.buffers.size() - 1, 1));
}

torch::Tensor discounted_returns(const torch::Tensor& rewards, const torch::Tensor& ends, float gamma,
                                 const torch::Tensor& running) {
  const torch::Tensor ended = ends != 0;
  // In reversed time, G_t = r_t + gamma G_{t-1} has the form of the advantages' recursion.
  const torch::Tensor terms = rewards.flip(0);
  terms[-1].add_(running.to(torch::kFloat32), gamma);
  const torch::Tensor begins = torch::cat({ended.slice(0, 0, -1).flip(0), torch::ones_like(ended.slice(0, -1))});
  torch::Tensor returns = scan_backwards(terms, torch::full_like(terms, gamma), begins).flip(0);
  running.copy_(returns[-1].masked_fill(ended[-1], 0.0));
  return returns;
}

void merge_statistics(const BufferLayout& buffers, const torch::Tensor& parameters, torch::TensorList samples) {
  std::vector<torch::Tensor> batch_variances;
  std::vector<torch::Tensor> batch_means;
  for (const torch::Tensor& columns : samples) {
    const auto [variance, mean] = torch::var_mean(columns, 0, /*unbiased=*/false);
    batch_variances.push_back(variance);
    batch_means.push_back(mean);
  }
  const auto added = static_cast<double>(samples.front().size(0));
  const torch::Tensor count = part_of(parameters, buffers.offset, 1).add_(added);
  const torch::Tensor means = part_of(parameters, buffers.means_offset(), buffers.features);
  const torch::Tensor variances = part_of(parameters, buffers.variances_offset(), buffers.features);
  const torch::Tensor share = count.reciprocal().mul_(added);
  const torch::Tensor shifts = torch::cat(batch_means).sub_(means);
  variances.lerp_(torch::cat(batch_variances).addcmul_(shifts.square(), 1.0 - share), share);
  means.addcmul_(shifts, share);
}

}  // namespace prl
