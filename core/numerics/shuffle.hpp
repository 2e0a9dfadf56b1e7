// PRL_SHUFFLE(first, second, index...) is a vector of floats that has one lane for each index. The indices count through
// the lanes of `first` and then through those of `second`.
#pragma once

#include <cstddef>

namespace prl {

template <std::size_t kIndex, class Vector>
float lane_of_both(const Vector& first, const Vector& second) {
  constexpr std::size_t kLanes = sizeof(Vector) / sizeof(float);
  if constexpr (kIndex < kLanes) {
    return first[kIndex];
  } else {
    return second[kIndex - kLanes];
  }
}

// GCC has __builtin_shufflevector only from version 12 on.
template <std::size_t... kIndex, class Vector>
auto shuffle_by_lanes(const Vector& first, const Vector& second) {
  // NOLINTNEXTLINE(modernize-use-using): GCC 11 drops the attribute of an alias that depends on a template's arguments.
  typedef float Result __attribute__((vector_size(sizeof...(kIndex) * sizeof(float))));
  const Result result = {lane_of_both<kIndex>(first, second)...};
  return result;
}

}  // namespace prl

// A function around the builtin would return vectors that a portable build has no registers for, which GCC warns of.
#if __has_builtin(__builtin_shufflevector)
#define PRL_SHUFFLE(first, second, ...) __builtin_shufflevector(first, second, __VA_ARGS__)
#else
#define PRL_SHUFFLE(first, second, ...) ::prl::shuffle_by_lanes<__VA_ARGS__>(first, second)
#endif
