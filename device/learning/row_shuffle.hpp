// The order in which an epoch takes the rows of a round, a row at a time and without memory: a keyed bijection.
//
//   (l, r) <- (r, l xor F_i(r)), i = 0 .. 5, on 2b bits with 4^b >= rows;  a number that is no row is put in again
//
// Source: Black and Rogaway, "Ciphers with arbitrary finite domains" (CT-RSA 2002), the generalised Feistel cipher with
// cycle walking, on average less than four walks. Keys are Philox words (core/numerics/random.hpp); F is the finaliser of
// MurmurHash3. Deviation from algorithms/ppo/minibatch_plan.hpp, which shuffles with Fisher and Yates: another order, because
// theirs is made one row after the other.
#pragma once

#include <array>
#include <cstdint>

#include "core/numerics/host_device.hpp"
#include "core/numerics/random.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

class RowShuffle {
 public:
  // `epoch` counts those of all rounds. At least one row.
  PRL_HOST_DEVICE RowShuffle(std::uint64_t seed, std::uint64_t epoch, std::uint32_t rows) : rows_(rows) {
    while ((std::uint64_t{1} << (2 * half_bits_)) < rows) ++half_bits_;
    Rng rng(seed, RandomPurpose::kShuffle, 0, epoch);
    for (std::uint32_t& key : keys_) key = rng.next_word();
  }

  // The row at `position`, both below rows.
  PRL_HOST_DEVICE std::uint32_t row(std::uint32_t position) const {
    std::uint32_t at = position;
    do at = step(at);
    while (at >= rows_);
    return at;
  }

 private:
  PRL_HOST_DEVICE std::uint32_t step(std::uint32_t number) const {
    const std::uint32_t mask = (std::uint32_t{1} << half_bits_) - 1;
    std::uint32_t left = number >> half_bits_;
    std::uint32_t right = number & mask;
    for (const std::uint32_t key : keys_) {
      const std::uint32_t next = left ^ (mixed(right ^ key) & mask);
      left = right;
      right = next;
    }
    return (left << half_bits_) | right;
  }

  PRL_HOST_DEVICE static std::uint32_t mixed(std::uint32_t x) {
    x = (x ^ (x >> 16)) * 0x85EBCA6BU;
    x = (x ^ (x >> 13)) * 0xC2B2AE35U;
    return x ^ (x >> 16);
  }

  std::uint32_t rows_;
  std::uint32_t half_bits_ = 1;
  std::array<std::uint32_t, 6> keys_{};
};

// Body of a kernel: the rows at the positions [first, first + count).
struct ShuffledRows {
  RowShuffle order;
  std::uint32_t first = 0;
  std::uint32_t count = 0;
  std::int32_t* rows = nullptr;

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const {
    if (index.global() >= count) return;
    rows[index.global()] = static_cast<std::int32_t>(order.row(first + static_cast<std::uint32_t>(index.global())));
  }
};

}  // namespace prl
