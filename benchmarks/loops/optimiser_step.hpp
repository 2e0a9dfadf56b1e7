// An optimiser's step by a fixed gradient, on parameters of its own or on those that learners share without locks.
#pragma once

#include <cstddef>

#include "algorithms/optimisers/optimiser.hpp"
#include "core/numerics/aligned_buffer.hpp"

namespace prl {

class OptimiserLoop {
 public:
  // `shared` must outlive the loop.
  OptimiserLoop(OptimiserKind kind, std::size_t floats, const SharedParameters* shared = nullptr)
      : parameters_(shared == nullptr ? floats : 0),
        gradient_(floats),
        optimiser_(floats, setting_of(kind), 1, shared) {
    for (std::size_t i = 0; i < floats; ++i) gradient_[i] = 1e-3F * static_cast<float>(i % 17) - 8e-3F;
  }

  void once() {
    optimiser_.step({0, gradient_.size()}, parameters_.span(), gradient_.span(), 1.0);
    optimiser_.finish_update();
  }

 private:
  static OptimiserSetting setting_of(OptimiserKind kind) {
    OptimiserSetting setting;
    setting.kind = kind;
    return setting;
  }

  AlignedBuffer<float> parameters_;
  AlignedBuffer<float> gradient_;
  Optimiser optimiser_;
};

}  // namespace prl
