// First states of episodes that begin in one step, drawn as many at a time as a register has lanes.
//
// A reset's random numbers are keyed by environment and step (core/numerics/random.hpp), so none waits for another one's. Each
// state has the bits of a reset on its own.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "core/environment.hpp"
#include "core/numerics/lanes.hpp"
#include "core/numerics/loop_hints.hpp"
#include "core/numerics/random.hpp"
#include "core/numerics/random_blocks.hpp"

namespace prl {

template <Environment E>
class FirstStates {
 public:
  using Scalar = typename E::Scalar;
  using Members = std::array<Scalar, E::kStateSize>;

  static constexpr std::size_t kGroup = kLaneCount;

  // Draws the first states of the environments first + numbers[j], 0 <= j < kGroup, whose episodes begin after `step`
  // steps.
  void draw(std::uint64_t seed, RandomPurpose purpose, std::uint64_t step, std::uint32_t first,
            const std::int32_t* numbers) {
    std::array<std::uint32_t, kGroup> environments;
    std::array<std::uint32_t, kGroup * std::tuple_size_v<PhiloxBlock>> words;
    for (std::size_t j = 0; j < kGroup; ++j) environments[j] = first + static_cast<std::uint32_t>(numbers[j]);
    random_blocks(seed, purpose, step, environments.data(), 0, words.data());
    PRL_INDEPENDENT_ITERATIONS
    for (std::size_t j = 0; j < kGroup; ++j) {
      const PhiloxBlock block{words[j], words[kGroup + j], words[2 * kGroup + j], words[3 * kGroup + j]};
      Rng rng(seed, purpose, environments[j], step, block);
      typename E::State state;
      E::reset(state, rng);
      const Members members = std::bit_cast<Members>(state);
      for (std::size_t k = 0; k < members.size(); ++k) states_[k * kGroup + j] = members[k];
    }
  }

  // The j-th state drawn.
  typename E::State state(std::size_t j) const {
    Members members;
    for (std::size_t k = 0; k < members.size(); ++k) members[k] = states_[k * kGroup + j];
    return std::bit_cast<typename E::State>(members);
  }

 private:
  std::array<Scalar, E::kStateSize * kGroup> states_{};
};

}  // namespace prl
