#include "core/accounting/step_times.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <vector>

namespace prl {

// The leading bits of a positive double, its exponent and the start of its fraction, grow with its logarithm.
std::size_t StepTimes::bin_of(double seconds) {
  constexpr std::uint64_t kBitsOfOctave = std::uint64_t{1} << 52U;
  constexpr int kExponentBias = 1023;
  constexpr std::size_t kFirst = static_cast<std::size_t>(kExponentBias + kLeastExponent) * kBinsOfOctave;
  const std::size_t leading_bits = std::bit_cast<std::uint64_t>(std::abs(seconds)) / (kBitsOfOctave / kBinsOfOctave);
  return std::clamp(leading_bits, kFirst, kFirst + kBins - 1) - kFirst;
}

double StepTimes::middle_of(std::size_t bin) {
  const double fraction = (static_cast<double>(bin % kBinsOfOctave) + 0.5) / kBinsOfOctave;
  return std::ldexp(1.0 + fraction, static_cast<int>(bin / kBinsOfOctave) + kLeastExponent);
}

void StepTimes::add(double seconds, std::int64_t weight) {
  weight_ += weight;
  total_seconds_ += seconds * static_cast<double>(weight);
  max_seconds_ = std::max(max_seconds_, seconds);
  bins_[bin_of(seconds)] += weight;
}

void StepTimes::add(const StepTimes& other) {
  weight_ += other.weight_;
  total_seconds_ += other.total_seconds_;
  max_seconds_ = std::max(max_seconds_, other.max_seconds_);
  for (std::size_t bin = 0; bin < kBins; ++bin) bins_[bin] += other.bins_[bin];
}

double StepTimes::quantile(double share) const {
  std::int64_t below = 0;
  for (std::size_t bin = 0; bin < kBins; ++bin) {
    below += bins_[bin];
    const bool reached = static_cast<double>(below) >= share * static_cast<double>(weight_);
    if (below > 0 && reached) return std::min(middle_of(bin), max_seconds_);
  }
  return max_seconds_;
}

// P(max <= x) is the product of the workers' P(X <= x).
double StepTimes::expected_maximum(std::span<const StepTimes> workers) {
  if (std::ranges::all_of(workers, &StepTimes::empty)) return 0.0;
  std::vector<double> all_below(kBins, 1.0);
  for (const StepTimes& worker : workers) {
    if (worker.empty()) continue;
    std::int64_t below = 0;
    for (std::size_t bin = 0; bin < kBins; ++bin) {
      below += worker.bins_[bin];
      all_below[bin] *= static_cast<double>(below) / static_cast<double>(worker.weight_);
    }
  }
  double expected = all_below[0] * middle_of(0);
  for (std::size_t bin = 1; bin < kBins; ++bin) expected += (all_below[bin] - all_below[bin - 1]) * middle_of(bin);
  return expected;
}

}  // namespace prl
