// What advantages are normalised with, minibatch by minibatch, a block each:
//
//   A <- (A - mean A) / (std A + 1e-8),  std without bias, as torch.std
//
// Source: algorithms/ppo/ppo.hpp. Sums in double, each thread's own rows first, then the threads in order.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>

#include "core/numerics/loop_hints.hpp"
#include "device/learning/row_shuffle.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

inline constexpr std::int32_t kMomentThreads = 128;

// Minibatches of an epoch: `count` runs of positions whose sizes differ by one at most, the longer ones first.
struct MinibatchCuts {
  std::uint32_t rows = 0;
  std::uint32_t count = 1;
  PRL_HOST_DEVICE std::uint32_t begin(std::uint32_t minibatch) const {
    const std::uint32_t longer = rows % count;
    return rows / count * minibatch + (minibatch < longer ? minibatch : longer);
  }
  PRL_HOST_DEVICE std::uint32_t rows_of(std::uint32_t minibatch) const {
    return begin(minibatch + 1) - begin(minibatch);
  }
};

struct AdvantageMoments {
  struct Own {};

  RowShuffle order;
  MinibatchCuts cuts;
  const float* advantages = nullptr;
  bool normalise = true;
  float* moments = nullptr;  // [minibatches][2]: what is subtracted, and then multiplied

  // Sums of the threads, and of their squares, as pairs of a float and what rounding to it left.
  static constexpr std::size_t shared_bytes() { return 4 * kMomentThreads * sizeof(float); }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    block.phase([&](const ThreadIndex& index, Own&) { add_own(index, shared_of(block)); });
    block.phase([&](const ThreadIndex& index, Own&) {
      if (index.thread == 0) finish(static_cast<std::uint32_t>(index.block), shared_of(block));
    });
  }

 private:
  template <typename Block>
  PRL_HOST_DEVICE static float* shared_of(Block& block) {
    return static_cast<float*>(block.shared());
  }
  PRL_HOST_DEVICE static void split(double number, float* to) {
    to[0] = static_cast<float>(number);
    to[1] = static_cast<float>(number - static_cast<double>(to[0]));
  }
  PRL_HOST_DEVICE static double joined(const float* from) {
    return static_cast<double>(from[0]) + static_cast<double>(from[1]);
  }

  PRL_HOST_DEVICE void add_own(const ThreadIndex& index, float* shared) const {
    const auto minibatch = static_cast<std::uint32_t>(index.block);
    double sum = 0.0;
    double squares = 0.0;
    for (auto n = static_cast<std::uint32_t>(index.thread); n < cuts.rows_of(minibatch); n += kMomentThreads) {
      const auto advantage = static_cast<double>(advantages[order.row(cuts.begin(minibatch) + n)]);
      sum += advantage;
      squares += advantage * advantage;
    }
    split(sum, shared + 4 * index.thread);
    split(squares, shared + 4 * index.thread + 2);
  }

  PRL_HOST_DEVICE void finish(std::uint32_t minibatch, const float* shared) const {
    float* out = moments + 2 * minibatch;
    out[0] = 0.0F;
    out[1] = 1.0F;
    const double count = cuts.rows_of(minibatch);
    if (!normalise || count <= 1.0) return;
    double sum = 0.0;
    double squares = 0.0;
    for (std::int32_t n = 0; n < kMomentThreads; ++n) {
      sum += joined(shared + 4 * n);
      squares += joined(shared + 4 * n + 2);
    }
    const double mean = sum / count;
    const double spread = squares / count - mean * mean;
    const double variance = (spread > 0.0 ? spread : 0.0) * count / (count - 1.0);
    out[0] = static_cast<float>(mean);
    out[1] = static_cast<float>(1.0 / (std::sqrt(variance) + 1e-8));
  }
};

}  // namespace prl
