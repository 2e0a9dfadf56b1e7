// A step of a vector environment by random actions. `kActionSets` sets of them are drawn beforehand and taken in turn.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/numerics/aligned_buffer.hpp"
#include "core/numerics/random.hpp"
#include "core/stepping/vector_env.hpp"

namespace prl {

template <Environment E, std::size_t kActionSets>
class RandomStepLoop {
  static_assert(E::kActionSize == 1);

 public:
  RandomStepLoop(int first, int count)
      : environments_(kSeed, static_cast<std::uint32_t>(first), count), actions_(count * kActionSets) {
    Rng rng(kSeed, RandomPurpose::kAction, 0, 0);
    for (float& action : actions_.span()) {
      action = E::kDiscrete ? static_cast<float>(rng.below(E::kActionCount)) : rng.uniform(-2.0F, 2.0F);
    }
  }

  void once() { environments_.step(next_actions()); }

  const float* next_actions() {
    const std::size_t set = steps_++ % kActionSets;
    return actions_.data() + set * environments_.count();
  }
  VectorEnv<E>& environments() { return environments_; }

 private:
  static constexpr std::uint64_t kSeed = 1;

  VectorEnv<E> environments_;
  AlignedBuffer<float> actions_;
  std::size_t steps_ = 0;
};

}  // namespace prl
