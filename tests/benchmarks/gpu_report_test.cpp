#include <cmath>
#include "tests/support/catch2.hpp"

#include "benchmarks/gpu/report.hpp"

TEST_CASE("a NaN at any place makes the largest difference NaN") {
  for (std::size_t place = 0; place < 3; ++place) {
    std::vector<float> values = {5, 2, 1};
    CHECK(prl::gpu::largest_difference(values, {0, 0, 1}) == 5.0);
    values[place] = std::nanf("");
    CHECK(std::isnan(prl::gpu::largest_difference(values, {0, 0, 1})));
  }
}
