// Staggered resets (Bharthulwar et al., arXiv 2511.21011): first episodes are truncated at different lengths, so that a
// short rollout of many environments holds every part of an episode.
//
//   length of environment i's first episode = L - floor(L v(i))
//
// L is the time limit, and v is van der Corput's sequence 0, 1/2, 1/4, 3/4, 1/8, ... It spreads any range of
// environments evenly, so each worker's environments are staggered too, whatever their total number.
#pragma once

#include <cstdint>
#include <vector>

namespace prl {

// The steps by which the environment's first episode is shorter than the time limit.
constexpr std::int32_t stagger_offset(std::uint32_t environment, int time_limit) {
  constexpr unsigned kBits = 32;
  std::uint64_t reversed = 0;
  for (unsigned bit = 0; bit < kBits; ++bit) reversed = reversed << 1U | (environment >> bit & 1U);
  return static_cast<std::int32_t>(reversed * static_cast<std::uint64_t>(time_limit) >> kBits);
}

// stagger_offset() for each environment of a run.
inline std::vector<std::int32_t> stagger_offsets(int environments, int time_limit) {
  std::vector<std::int32_t> offsets(static_cast<std::size_t>(environments));
  for (std::uint32_t i = 0; i < offsets.size(); ++i) offsets[i] = stagger_offset(i, time_limit);
  return offsets;
}

}  // namespace prl
