// The largest error of many, among which one that is no number must not get lost.
#pragma once

#include <cmath>

namespace prl {

// NaN if either is. std::max(0.0, NaN) is 0.
inline double larger(double a, double b) { return std::isnan(a) || a > b ? a : b; }

}  // namespace prl
