// How precisely a return is printed. Rewards have any scale, so a fixed number of decimals would show 0.955 as 1.0.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <string>

namespace prl {

// The number of decimals that shows three significant digits, but at least `fewest`.
inline int return_decimals(double value, int fewest = 1) {
  constexpr int kMost = 12;
  if (!std::isnormal(value)) return fewest;
  return std::clamp(2 - static_cast<int>(std::floor(std::log10(std::abs(value)))), fewest, kMost);
}

inline std::string return_figure(double value, int fewest = 1) {
  return fmt::format("{:.{}f}", value, return_decimals(value, fewest));
}

}  // namespace prl
