// Blocks of many environments' random numbers in one step, a register of environments at a time.
//
// Each block is philox4x32_10() of a counter of Rng (core/numerics/random.hpp).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/numerics/lanes.hpp"
#include "core/numerics/random.hpp"

namespace prl {

// philox4x32_10() of as many counters, with one key.
inline std::array<WordLanes, 4> philox4x32_10(std::array<WordLanes, 4> counter, std::array<std::uint32_t, 2> key) {
  const WordLanes multiplier0 = WordLanes::broadcast(kPhiloxMultiplier0);
  const WordLanes multiplier1 = WordLanes::broadcast(kPhiloxMultiplier1);
  for (int round = 0; round < 10; ++round) {
    const WordLanes product0 = multiplier0 * counter[0];
    const WordLanes product1 = multiplier1 * counter[2];
    counter = {product1.high() ^ counter[1] ^ WordLanes::broadcast(key[0]), product1,
               product0.high() ^ counter[3] ^ WordLanes::broadcast(key[1]), product0};
    key[0] += kPhiloxWeyl0;
    key[1] += kPhiloxWeyl1;
  }
  return counter;
}

// Writes word w of the block with that number, from 0, of Rng(seed, purpose, environments[j], step) to
// words[w * kLaneCount + j], for 0 <= j < kLaneCount.
inline void random_blocks(std::uint64_t seed, RandomPurpose purpose, std::uint64_t step,
                          const std::uint32_t* environments, std::uint32_t number, std::uint32_t* words) {
  const PhiloxBlock start = first_counter(purpose, 0, step);
  const std::array<WordLanes, 4> block =
      philox4x32_10({WordLanes::broadcast(start[0]), WordLanes::broadcast(start[1]), WordLanes::load(environments),
                     WordLanes::broadcast(start[3] + number)},
                    philox_key(seed));
  for (std::size_t w = 0; w < block.size(); ++w) block[w].store(words + w * kLaneCount);
}

}  // namespace prl
