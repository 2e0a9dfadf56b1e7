// Where a thread stands in a launch. A kernel's body is a function of this index and of views of flat buffers, so that
// the host runs it too, with the grid's and the block's indices as loop variables.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/numerics/host_device.hpp"

namespace prl {

struct ThreadIndex {
  std::int32_t block = 0;
  std::int32_t thread = 0;         // in its block
  std::int32_t block_threads = 1;  // threads of a block

  PRL_HOST_DEVICE std::int64_t global() const { return static_cast<std::int64_t>(block) * block_threads + thread; }
};

// Blocks of `block_threads` that cover `count` items, an item a thread.
constexpr std::int32_t covering_blocks(std::int64_t count, std::int32_t block_threads) {
  return static_cast<std::int32_t>((count + block_threads - 1) / block_threads);
}

// Threads of a block, unless a kernel's body has kThreads.
inline constexpr std::int32_t kBlockThreads = 128;

template <typename Body>
PRL_HOST_DEVICE constexpr std::int32_t threads_of_block() {
  if constexpr (requires { Body::kThreads; }) {
    return Body::kThreads;
  } else {
    return kBlockThreads;
  }
}

// In which order the host runs threads that a device runs at the same time.
enum class ThreadOrder { kForwards, kBackwards };

// Which of `count` blocks, warps or threads has the n-th turn.
constexpr std::int32_t in_order(ThreadOrder order, std::int32_t n, std::int32_t count) {
  return order == ThreadOrder::kForwards ? n : count - 1 - n;
}

// A launch on the host: body(ThreadIndex) for every thread, one after the other. Of bodies without barriers.
template <typename Body>
void for_each_thread(std::int32_t blocks, std::int32_t block_threads, const Body& body,
                     ThreadOrder order = ThreadOrder::kForwards) {
  for (std::int32_t b = 0; b < blocks; ++b) {
    for (std::int32_t t = 0; t < block_threads; ++t) {
      body(ThreadIndex{in_order(order, b, blocks), in_order(order, t, block_threads), block_threads});
    }
  }
}

}  // namespace prl
