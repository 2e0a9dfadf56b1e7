#include "core/numerics/shuffle.hpp"

#include <cstddef>
#include <vector>

#include "tests/support/catch2.hpp"

namespace {

using FourFloats [[gnu::vector_size(4 * sizeof(float))]] = float;

template <class Vector>
std::vector<float> lanes_of(const Vector& vector) {
  std::vector<float> lanes(sizeof(Vector) / sizeof(float));
  for (std::size_t lane = 0; lane < lanes.size(); ++lane) lanes[lane] = vector[lane];
  return lanes;
}

}  // namespace

TEST_CASE("a shuffle takes the named lanes of both vectors, with and without the compiler's builtin") {
  const FourFloats first = {10, 11, 12, 13};
  const FourFloats second = {14, 15, 16, 17};
  const std::vector<float> mixed = {17, 10, 14, 13};
  CHECK(lanes_of(PRL_SHUFFLE(first, second, 7, 0, 4, 3)) == mixed);
  CHECK(lanes_of(prl::shuffle_by_lanes<7, 0, 4, 3>(first, second)) == mixed);
  const std::vector<float> narrower = {15, 12};
  CHECK(lanes_of(prl::shuffle_by_lanes<5, 2>(first, second)) == narrower);
}
