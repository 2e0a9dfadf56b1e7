// Where data-parallel learners gather the normalisation statistics of all their samples.
//
// Statistics are a count, then the means and then the variances of the features (BufferLayout). Those of n samples and
// of a batch of b more are pooled by
//
//   n' = n + b,   d = batch mean - mean,   mean' = mean + d b / n',
//   variance' = (n variance + b batch variance) / n' + d^2 n b / n'^2
//
// Source: Chan, Golub, LeVeque, "Updating formulae and a pairwise algorithm for computing sample variances" (1979).
// An average of the learners' variances would lack the last term, which is how much their environments differ.
#pragma once

#include <cstddef>
#include <span>

namespace prl {

class StatisticsPool {
 public:
  virtual ~StatisticsPool() = default;

  // Adds the statistics of one rollout, and writes those of all rollouts so far to `all`.
  virtual void add(std::span<const double> batch, std::span<float> all) = 0;
  // Only writes them. The learners must be at rest.
  virtual void load(std::span<float> all) = 0;
};

inline void pool_statistics(std::span<double> all, std::span<const double> batch) {
  if (batch[0] == 0.0) return;
  const std::size_t features = all.size() / 2;
  all[0] += batch[0];
  const double share = batch[0] / all[0];
  for (std::size_t mean = 1; mean <= features; ++mean) {
    const std::size_t variance = mean + features;
    const double distance = batch[mean] - all[mean];
    all[mean] += share * distance;
    all[variance] = (1.0 - share) * (all[variance] + share * distance * distance) + share * batch[variance];
  }
}

}  // namespace prl
