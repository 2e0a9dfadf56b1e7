// The parameters and gradients of one learner, outside of shared memory.
#pragma once

#include <cstddef>
#include <vector>

#include "core/learner.hpp"
#include "core/numerics/aligned_buffer.hpp"

namespace prl {

struct OwnStorage {
  OwnStorage(int shards, std::size_t floats) : parameters(floats) {
    for (int shard = 0; shard < shards; ++shard) gradients.emplace_back(floats);
  }

  LearnerStorage spans() {
    LearnerStorage storage{parameters.span(), {}};
    for (AlignedBuffer<float>& gradient : gradients) storage.gradients.push_back(gradient.span());
    return storage;
  }

  AlignedBuffer<float> parameters;
  std::vector<AlignedBuffer<float>> gradients;
};

}  // namespace prl
