// Running mean and variance of observations and of discounted returns, a batch at a time.
//
//   G <- gamma G + r, and G <- 0 after an episode                 (one G an environment)
//   n' = n + b,   d = sum (x - mean) / n',   mean' = mean + d,   variance' = (n variance + sum (x - mean)^2) / n' - d^2
//
// for the b samples x of a batch. Source: Chan, Golub, LeVeque, "Updating formulae and a pairwise algorithm for computing
// sample variances" (1979), with the data shifted by the running mean; G as in Engstrom et al., "Implementation matters in
// deep policy gradients" (ICLR 2020), appendix A.2.
//
// Sums are taken shard by shard and added in shard order, so the result is bitwise identical whether one learner holds all
// shards or each holds one.
#pragma once

#include <span>
#include <vector>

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
  float return_variance() const { return values_.back(); }

  // Returns the sums of a segment that is divided into `shards`. Sums of other learners' shards may be added in place.
  std::span<double> measure(const SegmentView& segment, int shards);
  // Folds the sums of the last measure() into values().
  void merge();
  // Adds them to the pool instead, and takes the pool's statistics as values().
  void merge_into(StatisticsPool& pool);

 private:
  void add_trajectory(const TrajectoryView& trajectory, int steps, double& discounted_return, double* sums) const;

  std::size_t features_;
  std::size_t observed_;  // features that are observations; a further one is G
  std::size_t row_size_;  // an agent's row begins with its own observation
  TypedField<float> vector_;
  double gamma_;
  std::vector<float> values_;
  std::vector<double> discounted_returns_;
  std::vector<double> sums_;                       // b, then sum (x - mean) and sum (x - mean)^2 of every feature
  std::vector<AlignedBuffer<double>> shard_sums_;  // the same of each shard, which threads may take at once
};

}  // namespace prl
