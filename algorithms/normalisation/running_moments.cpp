#include "algorithms/normalisation/running_moments.hpp"

#include <algorithm>
#include <functional>

#include "core/process/parallel_for.hpp"

namespace prl {

RunningMoments::RunningMoments(const NetworkLayout& layout, float gamma, int environments)
    : features_(layout.buffers.features),
      observed_(features_ - (layout.spec.normalise_rewards ? 1 : 0)),
      row_size_(static_cast<std::size_t>(layout.spec.sample_size())),
      vector_(layout.fields.vector),
      gamma_(static_cast<double>(gamma)),
      values_(layout.buffers.size()),
      discounted_returns_(static_cast<std::size_t>(environments)),
      sums_(values_.size()) {}

std::span<double> RunningMoments::measure(const SegmentView& segment, int shards) {
  while (shard_sums_.size() < static_cast<std::size_t>(shards)) shard_sums_.emplace_back(sums_.size());
  const auto first_of = [&](long shard) { return static_cast<int>(shard * segment.count() / shards); };
  const auto measure_shard = [&](int shard) {
    const std::span<double> sums = shard_sums_[static_cast<std::size_t>(shard)].span();
    std::ranges::fill(sums, 0.0);
    for (int i = first_of(shard); i < first_of(shard + 1); ++i) {
      const TrajectoryView trajectory = segment.trajectory(i);
      const int steps = present_steps(trajectory.ends, segment.layout().steps);
      double& kept_return = discounted_returns_[static_cast<std::size_t>(segment.environment(i))];
      double discounted_return = segment.restarted(i) ? 0.0 : kept_return;
      add_trajectory(trajectory, steps, discounted_return, sums.data());
      kept_return = discounted_return;
    }
  };
  if (segment.workers().size() > 1) {
    // A later shard may continue the environments of an earlier one.
    for (int shard = 0; shard < shards; ++shard) measure_shard(shard);
  } else {
    parallel_for(shards, measure_shard);
  }
  std::fill(sums_.begin(), sums_.end(), 0.0);
  for (std::size_t shard = 0; shard < static_cast<std::size_t>(shards); ++shard) {
    std::ranges::transform(sums_, shard_sums_[shard].span(), sums_.begin(), std::plus<>());
  }
  return sums_;
}

void RunningMoments::add_trajectory(const TrajectoryView& trajectory, int steps, double& discounted_return,
                                    double* sums) const {
  const float* const means = values_.data() + 1;
  double* const deviations = sums + 1;
  double* const squares = deviations + features_;
  const auto add = [&](std::size_t feature, double value) {
    const double deviation = value - static_cast<double>(means[feature]);
    deviations[feature] += deviation;
    squares[feature] += deviation * deviation;
  };
  sums[0] += steps;
  for (int t = 0; t < steps; ++t) {
    const float* observation = vector_.of(trajectory.observations + area(t, 1) * row_size_);
    for (std::size_t k = 0; k < observed_; ++k) add(k, static_cast<double>(observation[k]));
    if (observed_ == features_) continue;
    discounted_return = gamma_ * discounted_return + static_cast<double>(trajectory.rewards[t]);
    add(observed_, discounted_return);
    if (trajectory.ends[t] != 0) discounted_return = 0.0;
  }
}

void RunningMoments::merge() {
  const auto before = static_cast<double>(values_[0]);
  if (sums_[0] == 0.0) return;  // every step was a reset
  const double count = before + sums_[0];
  values_[0] = static_cast<float>(count);
  for (std::size_t mean = 1; mean <= features_; ++mean) {
    const std::size_t variance = mean + features_;
    const double shift = sums_[mean] / count;
    const double square_mean = (before * static_cast<double>(values_[variance]) + sums_[variance]) / count;
    values_[mean] = static_cast<float>(static_cast<double>(values_[mean]) + shift);
    values_[variance] = static_cast<float>(std::max(0.0, square_mean - shift * shift));
  }
}

void RunningMoments::merge_into(StatisticsPool& pool) {
  // The sums become the batch's own means and variances in place. A batch is empty if every step was a reset.
  const double count = std::max(1.0, sums_[0]);
  for (std::size_t mean = 1; mean <= features_; ++mean) {
    const std::size_t variance = mean + features_;
    const double shift = sums_[mean] / count;
    sums_[mean] = static_cast<double>(values_[mean]) + shift;
    sums_[variance] = std::max(0.0, sums_[variance] / count - shift * shift);
  }
  pool.add(sums_, values_);
}

}  // namespace prl
