// What a worker that learns on a table of its own holds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace prl::test {

struct OwnTables {
  explicit OwnTables(std::size_t pairs) : own(pairs, 0.0), theta(pairs, 0.0), visits(pairs, 0) {}
  std::vector<double> own;
  std::vector<double> theta;
  std::vector<std::uint32_t> visits;
};

}  // namespace prl::test
