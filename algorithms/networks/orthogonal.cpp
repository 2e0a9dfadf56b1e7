#include "algorithms/networks/orthogonal.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <numeric>
#include <vector>

namespace prl {
namespace {

using Vector = std::span<double>;

// In as many sums as vectorise; a single one would be a chain.
double dot(Vector a, Vector b) {
  constexpr std::size_t kSums = 16;
  std::array<double, kSums> sums{};
  std::size_t i = 0;
  for (; i + kSums <= a.size(); i += kSums) {
    for (std::size_t s = 0; s < kSums; ++s) sums[s] += a[i + s] * b[i + s];
  }
  for (; i < a.size(); ++i) sums[0] += a[i] * b[i];
  return std::accumulate(sums.begin(), sums.end(), 0.0);
}

// A block of unit vectors stays in the cache while all later vectors pass it. Each vector sees the same operations in the
// same order as without blocks.
void orthonormalise(std::span<const Vector> vectors, const std::function<void()>& watch) {
  constexpr std::size_t kBlock = 12;
  constexpr std::size_t kWatchedFrom = 512;
  for (std::size_t first = 0; first < vectors.size(); first += kBlock) {
    if (watch && vectors.size() > kWatchedFrom) watch();
    for (std::size_t j = first; j < vectors.size(); ++j) {
      const Vector later = vectors[j];
      for (const Vector unit : vectors.subspan(first, std::min(kBlock, j - first))) {
        const double share = dot(unit, later);
        for (std::size_t k = 0; k < unit.size(); ++k) later[k] -= share * unit[k];
      }
      if (j >= first + kBlock) continue;
      const double scale = 1.0 / std::sqrt(dot(later, later));
      for (double& x : later) x *= scale;
    }
  }
}

}  // namespace

void make_orthogonal(std::span<float> matrix, int rows, int columns, const std::function<void()>& watch) {
  const bool wide = rows < columns;
  const auto count = static_cast<std::size_t>(wide ? rows : columns);
  const auto length = static_cast<std::size_t>(wide ? columns : rows);
  const auto element = [&](std::size_t vector, std::size_t k) -> float& {
    return matrix[wide ? vector * length + k : k * count + vector];
  };
  std::vector<double> elements(count * length);
  std::vector<Vector> vectors;
  for (std::size_t v = 0; v < count; ++v) {
    vectors.emplace_back(elements.data() + v * length, length);
    for (std::size_t k = 0; k < length; ++k) vectors[v][k] = static_cast<double>(element(v, k));
  }
  orthonormalise(vectors, watch);
  for (std::size_t v = 0; v < count; ++v) {
    for (std::size_t k = 0; k < length; ++k) element(v, k) = static_cast<float>(vectors[v][k]);
  }
}

}  // namespace prl
