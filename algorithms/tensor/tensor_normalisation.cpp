#include "algorithms/tensor/tensor_normalisation.hpp"

#include <cstdint>
#include <vector>

#include "algorithms/normalisation/robust_bounds.hpp"
#include "algorithms/tensor/tensor_returns.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

torch::Tensor part_of(const torch::Tensor& parameters, std::size_t offset, std::size_t size) {
  return parameters.narrow(0, static_cast<std::int64_t>(offset), static_cast<std::int64_t>(size));
}

torch::Tensor one_for_zero(const torch::Tensor& scales) { return scales.masked_fill(scales == 0.0, 1.0); }

torch::Tensor scaled_and_bounded(const NetworkSpec& spec, const torch::Tensor& values, const torch::Tensor& variances) {
  const torch::Tensor squares = one_for_zero(variances.clamp_min(0.0).add_(spec.variance_epsilon()));
  return (values * squares.rsqrt_()).clamp_(-kNormalisedBound, kNormalisedBound);
}

torch::Tensor robust_reward_unit(const BufferLayout& buffers, const torch::Tensor& parameters) {
  const torch::Tensor size_mean = part_of(parameters, buffers.variances_offset() - 1, 1);
  const torch::Tensor variances = part_of(parameters, buffers.offset + buffers.size() - 2, 2).clamp_min(0.0);
  return torch::maximum(variances[0].sqrt(), size_mean + variances[1] / one_for_zero(size_mean));
}

// A replay cannot leave sorting out after the first round, so it sorts few rows.
torch::Tensor few_rows_of(const torch::Tensor& columns) {
  constexpr std::int64_t kMostRows = 4096;
  const std::int64_t stride = (columns.size(0) - 1) / kMostRows + 1;
  return columns.slice(0, 0, columns.size(0), stride);
}

torch::Tensor sorted_columns(const torch::Tensor& columns) { return std::get<0>(columns.sort(0)); }

torch::Tensor lower_quartiles(const torch::Tensor& sorted) { return sorted[sorted.size(0) / 4]; }

torch::Tensor upper_quartiles(const torch::Tensor& sorted) { return sorted[-1 - sorted.size(0) / 4]; }

// Replaces each scale of 0 by sparse_scale(). `distances` from the resting values are sorted in each column.
torch::Tensor with_sparse_scales(const torch::Tensor& scales, const torch::Tensor& distances) {
  const std::int64_t rows = distances.size(0);
  const torch::Tensor differing = (distances != 0.0).sum(0);
  const torch::Tensor quartile_rows = (rows - differing + differing.div(4, "floor")).clamp_max_(rows - 1);
  const torch::Tensor quartiles = distances.gather(0, quartile_rows.unsqueeze(0)).squeeze(0);
  const torch::Tensor sparse = torch::where(differing < enough_to_set_scale(rows), quartiles.clamp_max(1.0), quartiles);
  return torch::where(scales == 0.0, sparse, scales);
}

torch::Tensor clipped_around(const torch::Tensor& samples, const torch::Tensor& low, const torch::Tensor& high,
                             const torch::Tensor& scales) {
  const torch::Tensor reach = one_for_zero(scales).mul_(kSampleReach);
  return samples.clamp(low - reach, high + reach);
}

torch::Tensor clipped_for_return(const torch::Tensor& rewards, const torch::Tensor& unit) {
  const torch::Tensor is_invalid = rewards.abs() > unit * kLargestRealReward;
  const torch::Tensor reach = torch::where(is_invalid, unit * kSampleReach, unit * kRareRewardReach);
  return rewards.clamp(-reach, reach);
}

torch::Tensor is_first_batch(const BufferLayout& buffers, const torch::Tensor& parameters) {
  return part_of(parameters, buffers.offset, 1) == 0.0;
}

torch::Tensor clipped_observations(const BufferLayout& buffers, const torch::Tensor& parameters,
                                   const torch::Tensor& observations) {
  const auto size = static_cast<std::size_t>(observations.size(1));
  const torch::Tensor means = part_of(parameters, buffers.means_offset(), size);
  const torch::Tensor deviations = part_of(parameters, buffers.variances_offset(), size).clamp_min(0.0).sqrt_();
  const torch::Tensor is_first = is_first_batch(buffers, parameters);
  const torch::Tensor sorted = sorted_columns(few_rows_of(observations));
  const torch::Tensor low = torch::where(is_first, lower_quartiles(sorted), means);
  const torch::Tensor high = torch::where(is_first, upper_quartiles(sorted), means);
  const torch::Tensor scales = torch::where(is_first, high - low, deviations);
  const torch::Tensor distances = sorted_columns((sorted - low).abs_());
  return clipped_around(observations, low, high, with_sparse_scales(scales, distances));
}

// Returns the discounted return G after each step.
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

// `samples` are [count][width] each, and have all features between them.
void merge_statistics(const NetworkLayout& layout, const torch::Tensor& parameters, torch::TensorList samples) {
  const BufferLayout& buffers = layout.buffers;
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
  // Without an epsilon, the first share must be exactly 1, or a rest of the initial variance would hide a tiny one.
  const torch::Tensor share =
      layout.spec.robust_normalisation ? torch::full_like(count, added).div_(count) : count.reciprocal().mul_(added);
  const torch::Tensor shifts = torch::cat(batch_means).sub_(means);
  variances.lerp_(torch::cat(batch_variances).addcmul_(shifts.square(), 1.0 - share), share);
  means.addcmul_(shifts, share);
}

}  // namespace

torch::Tensor normalised_observations(const NetworkLayout& layout, const torch::Tensor& parameters,
                                      const torch::Tensor& observations) {
  const int size = layout.spec.vector_size();
  if (!layout.spec.normalise_observations || size == 0) return observations;
  const int image_words = layout.spec.observation_size - size;
  const torch::Tensor means = part_of(parameters, layout.buffers.means_offset(), area(size, 1));
  const torch::Tensor variances = part_of(parameters, layout.buffers.variances_offset(), area(size, 1));
  torch::Tensor vectors =
      scaled_and_bounded(layout.spec, observations.narrow(-1, image_words, size) - means, variances);
  if (image_words == 0) return vectors;
  return torch::cat({observations.narrow(-1, 0, image_words), vectors}, -1);
}

torch::Tensor normalised_rewards(const NetworkLayout& layout, const torch::Tensor& parameters,
                                 const torch::Tensor& rewards) {
  const BufferLayout& buffers = layout.buffers;
  if (!layout.spec.robust_normalisation) {
    return scaled_and_bounded(layout.spec, rewards, part_of(parameters, buffers.offset + buffers.size() - 1, 1));
  }
  const torch::Tensor unit = one_for_zero(robust_reward_unit(buffers, parameters));
  return (rewards / unit).clamp_(-kRobustRewardBound, kRobustRewardBound);
}

void update_statistics(const NetworkLayout& layout, const torch::Tensor& parameters, const torch::Tensor& observations,
                       const torch::Tensor& rewards, const torch::Tensor& ends, float gamma,
                       const torch::Tensor& running) {
  const NetworkSpec& spec = layout.spec;
  const BufferLayout& buffers = layout.buffers;
  std::vector<torch::Tensor> samples;
  if (spec.normalise_observations) {
    samples.push_back(spec.robust_normalisation ? clipped_observations(buffers, parameters, observations)
                                                : observations);
  }
  if (spec.normalise_rewards && spec.robust_normalisation) {
    const torch::Tensor is_first = is_first_batch(buffers, parameters);
    const torch::Tensor sizes = sorted_columns(few_rows_of(rewards.abs().view({-1, 1})));
    const torch::Tensor dense = torch::where(is_first, upper_quartiles(sizes), robust_reward_unit(buffers, parameters));
    const torch::Tensor unit = one_for_zero(with_sparse_scales(dense, sizes));
    samples.push_back(discounted_returns(clipped_for_return(rewards, unit), ends, gamma, running).view({-1, 1}));
    samples.push_back(rewards.abs().clamp_max_(unit * kSampleReach).view({-1, 1}));
  } else if (spec.normalise_rewards) {
    samples.push_back(discounted_returns(rewards, ends, gamma, running).view({-1, 1}));
  }
  if (!samples.empty()) merge_statistics(layout, parameters, samples);
}

}  // namespace prl
