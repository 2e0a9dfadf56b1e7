// Robust normalisation: the limits within which a sample enters the running moments, and the scale of rewards.
//
//   x <- clip(x, mean - 10 s, mean + 10 s)            s: the feature's deviation so far
//   r <- clip(r, -10 u, 10 u)                         u = max(deviation of G, E[r^2] / E[|r|])
//
// So b samples of any size raise the variance of n samples at most by the factor 1 + 100 b / n. A range that really grows
// is followed at that rate, as long as more than one sample in 100 lies beyond the limits. The first batch has no moments
// to go by: there the limits lie ten interquartile ranges beyond the quartiles, and u is the upper quartile of |r|.
//
// That scale is 0 for a sparse signal, and so are s and u until a signal first varies. The scale is then the lower quartile
// of the distances from the resting value, among the batch's samples that differ from it. If these are few, they may all be
// outliers, and the scale is at most 1: one that is too small grows, but one that is too large stays.
//
// E[r^2] / E[|r|] is the size of the rewards that make up the return. It exceeds the deviation of G where rewards have an
// offset, or come only at the end of a long episode.
//
// A rare large reward may be what the task is about, and u must follow it before the policy has settled without it. So a
// reward enters G clipped at 100 u. Only one beyond a million u is taken for invalid, and enters G clipped at 10 u.
//
// Source: Huber's proposal 2, in "Robust estimation of a location parameter" (1964), with one step for each batch.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>
#include <span>

#include "core/policies/observation_normaliser.hpp"

namespace prl {

// The input layer clips at the same distance, so the statistics are those of what the network sees.
inline constexpr auto kSampleReach = static_cast<double>(kNormalisedBound);
inline constexpr double kRareRewardReach = 100.0;
inline constexpr double kLargestRealReward = 1e6;
// For the learner. A rare large reward may decide which action is best, so it is clipped later than in the statistics.
inline constexpr float kRobustRewardBound = 10'000.0F;
// A replay buffer repeats an invalid reward for the whole run. With 1,000, three of them kept SAC from learning.
inline constexpr float kReplayedRewardBound = 100.0F;

struct SampleBounds {
  double low = -std::numeric_limits<double>::infinity();
  double high = std::numeric_limits<double>::infinity();
};

inline SampleBounds bounds_around(double low, double high, double scale) {
  const double reach = kSampleReach * (scale > 0.0 ? scale : 1.0);
  return {low - reach, high + reach};
}

inline double clipped_for_return(double reward, double unit) {
  const bool is_invalid = std::abs(reward) > kLargestRealReward * unit;
  const double reach = (is_invalid ? kSampleReach : kRareRewardReach) * unit;
  return std::clamp(reward, -reach, reach);
}

// The lower and the upper quartile. Reorders `samples`, of which there must be one at least.
inline SampleBounds quartiles_of(std::span<float> samples) {
  const auto lower = samples.begin() + std::ssize(samples) / 4;
  const auto upper = samples.end() - 1 - std::ssize(samples) / 4;
  std::ranges::nth_element(samples, lower);
  const auto low = static_cast<double>(*lower);
  std::nth_element(lower, upper, samples.end());
  return {low, static_cast<double>(*upper)};
}

// How many of a batch's samples must differ from the resting value to set a scale above 1.
inline std::ptrdiff_t enough_to_set_scale(std::ptrdiff_t samples) {
  return std::max<std::ptrdiff_t>(8, samples / 100 + 1);
}

// The scale of a signal that rests at `rest`, or 0 if it never leaves it. Overwrites `samples`.
inline double sparse_scale(std::span<float> samples, float rest) {
  std::ranges::transform(samples, samples.begin(), [rest](float sample) { return std::abs(sample - rest); });
  const auto resting = std::ranges::remove(samples, 0.0F);
  const std::span<float> distances = samples.first(samples.size() - resting.size());
  if (distances.empty()) return 0.0;
  const double scale = quartiles_of(distances).low;
  return std::ssize(distances) < enough_to_set_scale(std::ssize(samples)) ? std::min(scale, 1.0) : scale;
}

// u, from the variance of G and the moments of |r|. It is 0 before the first reward.
inline double reward_unit(double return_variance, double size_mean, double size_variance) {
  const double size = size_mean > 0.0 ? size_mean + size_variance / size_mean : 0.0;
  return std::max(std::sqrt(std::max(return_variance, 0.0)), size);
}

}  // namespace prl
