#include "algorithms/normalisation/running_moments.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <limits>

#include "core/process/parallel_for.hpp"

namespace prl {

RunningMoments::RunningMoments(const NetworkLayout& layout, float gamma, int environments)
    : robust_(layout.spec.robust_normalisation),
      epsilon_(layout.spec.variance_epsilon()),
      features_(layout.buffers.features),
      observed_(layout.spec.normalise_observations ? area(layout.spec.vector_size(), 1) : 0),
      row_size_(static_cast<std::size_t>(layout.spec.sample_size())),
      vector_(layout.fields.vector),
      gamma_(static_cast<double>(gamma)),
      values_(layout.buffers.size()),
      discounted_returns_(static_cast<std::size_t>(environments)),
      sums_(values_.size()) {}

double RunningMoments::robust_reward_unit() const {
  return reward_unit(variance_of(observed_), mean_of(observed_ + 1), variance_of(observed_ + 1));
}

float RunningMoments::reward_scale() const {
  if (!robust_) return inverse_deviation(values_.back(), epsilon_);
  const auto unit = static_cast<float>(robust_reward_unit());
  return std::isnormal(unit) ? 1.0F / unit : 1.0F;
}

void RunningMoments::bound_observations(const SegmentView& segment, int first, int end, Shard& shard) const {
  shard.observations.clear();
  for (int i = first; i < end; ++i) {
    const TrajectoryView trajectory = segment.trajectory(i);
    const int steps = present_steps(trajectory.ends, segment.layout().steps);
    for (int t = 0; t < steps; ++t) {
      shard.observations.push_back(vector_.of(trajectory.observations + area(t, 1) * row_size_));
    }
  }
  if (shard.observations.empty()) return;
  shard.samples.resize(shard.observations.size());
  for (std::size_t k = 0; k < observed_; ++k) {
    SampleBounds centre{mean_of(k), mean_of(k)};
    double scale = std::sqrt(std::max(variance_of(k), 0.0));
    if (is_first_batch() || scale == 0.0) {
      std::ranges::transform(shard.observations, shard.samples.begin(), [k](const float* row) { return row[k]; });
    }
    if (is_first_batch()) {
      centre = quartiles_of(shard.samples);
      scale = centre.high - centre.low;
    }
    if (scale == 0.0) scale = sparse_scale(shard.samples, static_cast<float>(centre.low));
    shard.bounds[k] = bounds_around(centre.low, centre.high, scale);
  }
}

void RunningMoments::bound_rewards(const SegmentView& segment, int first, int end, Shard& shard) const {
  double unit = is_first_batch() ? 0.0 : robust_reward_unit();
  if (unit > 0.0) {
    shard.bounds[observed_ + 1] = bounds_around(0.0, 0.0, unit);
    return;
  }
  shard.samples.clear();
  for (int i = first; i < end; ++i) {
    const TrajectoryView trajectory = segment.trajectory(i);
    const int steps = present_steps(trajectory.ends, segment.layout().steps);
    for (int t = 0; t < steps; ++t) shard.samples.push_back(std::abs(trajectory.rewards[t]));
  }
  if (shard.samples.empty()) return;
  if (is_first_batch()) unit = quartiles_of(shard.samples).high;
  if (unit == 0.0) unit = sparse_scale(shard.samples, 0.0F);
  shard.bounds[observed_ + 1] = bounds_around(0.0, 0.0, unit);
}

std::span<double> RunningMoments::measure(const SegmentView& segment, int shards) {
  while (shards_.size() < static_cast<std::size_t>(shards)) {
    shards_.push_back({AlignedBuffer<double>(sums_.size()), std::vector<SampleBounds>(features_), {}, {}});
  }
  const auto first_of = [&](long shard) { return static_cast<int>(shard * segment.count() / shards); };
  const auto measure_shard = [&](int shard) {
    Shard& own = shards_[static_cast<std::size_t>(shard)];
    std::ranges::fill(own.sums.span(), 0.0);
    if (robust_ && observed_ > 0) bound_observations(segment, first_of(shard), first_of(shard + 1), own);
    if (robust_ && observed_ < features_) bound_rewards(segment, first_of(shard), first_of(shard + 1), own);
    for (int i = first_of(shard); i < first_of(shard + 1); ++i) {
      const TrajectoryView trajectory = segment.trajectory(i);
      const int steps = present_steps(trajectory.ends, segment.layout().steps);
      double& kept_return = discounted_returns_[static_cast<std::size_t>(segment.environment(i))];
      double discounted_return = segment.restarted(i) ? 0.0 : kept_return;
      add_trajectory(trajectory, steps, discounted_return, own);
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
    std::ranges::transform(sums_, shards_[shard].sums.span(), sums_.begin(), std::plus<>());
  }
  return sums_;
}

void RunningMoments::add_trajectory(const TrajectoryView& trajectory, int steps, double& discounted_return,
                                    Shard& shard) const {
  const float* const means = values_.data() + 1;
  const SampleBounds* const bounds = shard.bounds.data();
  double* const sums = shard.sums.data();
  double* const deviations = sums + 1;
  double* const squares = deviations + features_;
  const auto add = [&](std::size_t feature, double value) {
    const double bounded = std::min(std::max(value, bounds[feature].low), bounds[feature].high);
    const double deviation = bounded - static_cast<double>(means[feature]);
    deviations[feature] += deviation;
    squares[feature] += deviation * deviation;
  };
  sums[0] += steps;
  for (int t = 0; t < steps; ++t) {
    const float* observation = vector_.of(trajectory.observations + area(t, 1) * row_size_);
    for (std::size_t k = 0; k < observed_; ++k) add(k, static_cast<double>(observation[k]));
    if (observed_ == features_) continue;
    auto reward = static_cast<double>(trajectory.rewards[t]);
    if (robust_) {
      add(observed_ + 1, std::abs(reward));
      reward = clipped_for_return(reward, bounds[observed_ + 1].high / kSampleReach);
    }
    discounted_return = gamma_ * discounted_return + reward;
    add(observed_, discounted_return);
    if (trajectory.ends[t] != 0) discounted_return = 0.0;
  }
}

// Without an epsilon, the sums' rounding error would become the scale of a constant feature.
double RunningMoments::variance_from(double square_mean, double shift) const {
  const double variance = square_mean - shift * shift;
  const double error = robust_ ? sums_[0] * std::numeric_limits<double>::epsilon() * shift * shift : 0.0;
  return variance > error ? variance : 0.0;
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
    values_[variance] = static_cast<float>(variance_from(square_mean, shift));
  }
}

void RunningMoments::merge_into(StatisticsPool& pool) {
  // The sums become the batch's own means and variances in place. A batch is empty if every step was a reset.
  const double count = std::max(1.0, sums_[0]);
  for (std::size_t mean = 1; mean <= features_; ++mean) {
    const std::size_t variance = mean + features_;
    const double shift = sums_[mean] / count;
    sums_[mean] = static_cast<double>(values_[mean]) + shift;
    sums_[variance] = variance_from(sums_[variance] / count, shift);
  }
  pool.add(sums_, values_);
}

}  // namespace prl
