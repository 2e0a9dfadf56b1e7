// A learner that touches memory as a training does: for each update, each shard reads all parameters and writes a new
// gradient. Afterwards it can tell whether every read found the right parameters.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <vector>

#include "benchmarks/micro/support/checksum.hpp"
#include "benchmarks/micro/support/flat_learner.hpp"
#include "core/numerics/aligned_buffer.hpp"

namespace prl {

class CheckedLearner final : public FlatLearner {
 public:
  // The parameters must begin as zeros. `first_shard` is the number of this learner's first shard among all members'.
  CheckedLearner(const LearnerStorage& storage, Application application, int updates, int first_shard)
      : FlatLearner(storage, application, updates),
        application_(application),
        first_shard_(first_shard),
        reads_(storage.gradients.size()) {}

  // These are whole numbers, so their sum is exact in any order.
  static float gradient_value(long update, int shard) { return static_cast<float>((1 + update % 1000) * 1001 + shard); }

  void compute_gradient(int /*update*/, int shard) override {
    Reads& reads = reads_[static_cast<std::size_t>(shard)];
    reads.total += checksum(std::as_bytes(parameters()));
    std::ranges::fill(gradient(shard), gradient_value(reads.count, first_shard_ + shard));
    ++reads.count;
  }

  // Repeats `updates` updates on a single parameter, and compares with what was read and with the final parameters.
  bool saw_every_sum(long updates, int shards_of_all) {
    std::array<float, 1> parameter{};
    std::array<float, 1> sum{};
    FlatLearner reference({parameter, {}}, application_, 1);
    std::uint32_t total = 0;
    for (long update = 0; update < updates; ++update) {
      total += static_cast<std::uint32_t>(parameters().size()) * std::bit_cast<std::uint32_t>(parameter[0]);
      sum[0] = 0.0F;
      for (int shard = 0; shard < shards_of_all; ++shard) sum[0] += gradient_value(update, shard);
      reference.apply_gradient({0, 1}, sum, 0.0);
      reference.finish_update();
    }
    return std::ranges::all_of(reads_, [&](const Reads& reads) { return reads.total == total; }) &&
           std::ranges::all_of(parameters(), [&](float value) { return value == parameter[0]; });
  }

 private:
  struct alignas(kCacheLineBytes) Reads {
    long count = 0;
    std::uint32_t total = 0;  // of their checksums
  };

  Application application_;
  int first_shard_;
  std::vector<Reads> reads_;  // of each shard, since each has a thread
};

}  // namespace prl
