// The numbers of threads that collect and that learn in a synchronous round.
#pragma once

#include <algorithm>
#include <compare>

namespace prl {

struct ThreadCounts {
  int collecting = 1;
  int learning = 1;

  int cores() const { return std::max(collecting, learning); }
  auto operator<=>(const ThreadCounts&) const = default;
};

}  // namespace prl
