// The distribution of step times, as a histogram of fixed size whose quantiles are within about 3 %.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace prl {

class StepTimes {
 public:
  // A timed step stands for `weight` steps.
  void add(double seconds, std::int64_t weight = 1);
  void add(const StepTimes& other);

  bool empty() const { return weight_ == 0; }
  double total_seconds() const { return total_seconds_; }
  // The mean, the maximum and the quantiles need a histogram that is not empty.
  double mean() const { return total_seconds_ / static_cast<double>(weight_); }
  double max() const { return max_seconds_; }
  double quantile(double share) const;

  // E[max_w X_w] for independent steps X_w, one from each of `workers`. Empty histograms are left out.
  static double expected_maximum(std::span<const StepTimes> workers);

 private:
  static constexpr std::size_t kBinsOfOctave = 16;
  static constexpr int kLeastExponent = -30;   // a nanosecond
  static constexpr std::size_t kOctaves = 44;  // up to four hours
  static constexpr std::size_t kBins = kOctaves * kBinsOfOctave;

  static std::size_t bin_of(double seconds);
  static double middle_of(std::size_t bin);

  std::int64_t weight_ = 0;
  double total_seconds_ = 0.0;
  double max_seconds_ = 0.0;
  std::array<std::int64_t, kBins> bins_{};
};

}  // namespace prl
