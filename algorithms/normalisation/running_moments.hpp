// Running mean and variance of observations and of discounted returns, a batch at a time.
//
//   G <- gamma G + r, and G <- 0 after an episode                 (one G an environment)
//   n' = n + b,   d = sum (x - mean) / n',   mean' = mean + d,   variance' = (n variance + sum (x - mean)^2) / n' - d^2
//
// for the b samples x of a batch. Source: Chan, Golub, LeVeque, "Updating formulae and a pairwise algorithm for computing
// sample variances" (1979), with the data shifted by the running mean; G as in Engstrom et al., "Implementation matters in
// deep policy gradients" (ICLR 2020), appendix A.2. Robust normalisation clips the samples first (robust_bounds.hpp).
//
// Sums are taken shard by shard and added in shard order, so the result is bitwise identical whether one learner holds all
// shards or each holds one.
#pragma once

#include <span>
#include <vector>

#include "algorithms/normalisation/robust_bounds.hpp"
#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"
#include "core/rollouts/segment.hpp"
#include "core/statistics_pool.hpp"

namespace prl {

class RunningMoments {
 public:
  // `environments` is one more than the highest environment index that a segment may hold.
  RunningMoments(const NetworkLayout& layout, float gamma, int environments);

  // Count, means and variances, in the order of BufferLayout.
  std::span<float> values() { return values_; }
  // The running discounted return G of every environment.
  std::span<double> discounted_returns() { return discounted_returns_; }
  // The factor that normalises a reward.
  float reward_scale() const;

  // Returns the sums of a segment that is divided into `shards`. Sums of other learners' shards may be added in place.
  std::span<double> measure(const SegmentView& segment, int shards);
  // Folds the sums of the last measure() into values().
  void merge();
  // Adds them to the pool instead, and takes the pool's statistics as values().
  void merge_into(StatisticsPool& pool);

 private:
  // Threads may measure several shards at once.
  struct Shard {
    AlignedBuffer<double> sums;        // as sums_
    std::vector<SampleBounds> bounds;  // of every feature; infinite for G, and with standard normalisation
    // The batch, for features that have no scale yet. Both keep their capacity from one batch to the next.
    std::vector<const float*> observations;
    std::vector<float> samples;
  };

  double mean_of(std::size_t feature) const { return static_cast<double>(values_[1 + feature]); }
  double variance_of(std::size_t feature) const { return static_cast<double>(values_[1 + features_ + feature]); }
  bool is_first_batch() const { return values_[0] <= 0.0F; }
  double robust_reward_unit() const;
  void bound_observations(const SegmentView& segment, int first, int end, Shard& shard) const;
  void bound_rewards(const SegmentView& segment, int first, int end, Shard& shard) const;
  void add_trajectory(const TrajectoryView& trajectory, int steps, double& discounted_return, Shard& shard) const;
  double variance_from(double square_mean, double shift) const;

  bool robust_;
  float epsilon_;
  std::size_t features_;
  std::size_t observed_;  // features that are observations; further ones are G and, if robust, |r|
  std::size_t row_size_;  // an agent's row begins with its own observation
  TypedField<float> vector_;
  double gamma_;
  std::vector<float> values_;
  std::vector<double> discounted_returns_;
  std::vector<double> sums_;  // b, then sum (x - mean) and sum (x - mean)^2 of every feature
  std::vector<Shard> shards_;
};

}  // namespace prl
