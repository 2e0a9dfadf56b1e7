// An optimiser's step on the device, by a thread a parameter, from the gradients that blocks have added up apart:
//
//   g = sum over blocks of g_b, in their order;   g <- g min(1, c / (|g| + 1e-6));   theta <- Adam(theta, g)
//
// Source: algorithms/optimisers/adam.hpp and gradient_step.hpp, operation by operation but for the order of the sum under |g|, which
// every block makes for itself, in the same order: no second launch, no atomics.
#pragma once

#include <cmath>
#include <cstddef>
#include <cstdint>

#include "algorithms/optimisers/decaying_average.hpp"
#include "core/numerics/float_math.hpp"
#include "core/numerics/loop_hints.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

inline constexpr std::int32_t kStepThreads = 128;  // of a block

// Body of a kernel: gradient[p] for every parameter.
struct PartialSum {
  const float* partial_gradients = nullptr;  // [blocks][parameter_count]
  std::int32_t blocks = 1;
  std::size_t parameter_count = 0;
  float* gradient = nullptr;

  PRL_HOST_DEVICE void operator()(const ThreadIndex& index) const {
    const auto p = static_cast<std::size_t>(index.global());
    if (p >= parameter_count) return;
    float sum = 0.0F;
    for (std::int32_t b = 0; b < blocks; ++b) {
      sum += partial_gradients[static_cast<std::size_t>(b) * parameter_count + p];
    }
    gradient[p] = sum;
  }
};

// What is the same for all parameters of a step: lr / (1 - b1^t), 1 / sqrt(1 - b2^t), and Adam's settings.
struct AdamFactors {
  float step_size = 0.0F;
  float inverse_root = 1.0F;
  float beta1 = 0.9F;
  float beta2 = 0.999F;
  float epsilon = 1e-5F;
};
inline AdamFactors adam_factors(float learning_rate, float beta1, float beta2, float epsilon, std::uint64_t update) {
  const auto t = static_cast<double>(update);  // from 1
  return {static_cast<float>(static_cast<double>(learning_rate) / (1.0 - std::pow(static_cast<double>(beta1), t))),
          static_cast<float>(1.0 / std::sqrt(1.0 - std::pow(static_cast<double>(beta2), t))), beta1, beta2, epsilon};
}

struct AdamStep {
  struct Own {
    float scale = 1.0F;
  };

  std::size_t parameter_count = 0;
  const float* gradient = nullptr;
  float max_gradient_norm = 0.0F;  // 0: as it is
  AdamFactors factors;
  float* parameters = nullptr;
  float* first_moment = nullptr;
  float* second_moment = nullptr;

  // Of a block: the threads' parts of the square sum.
  static constexpr std::size_t shared_bytes() { return kStepThreads * sizeof(float); }

  template <typename Block>
  PRL_HOST_DEVICE PRL_DEVICE_INLINE void run(Block& block) const {
    block.phase([&](const ThreadIndex& index, Own&) { add_squares(index, shared_of(block)); });
    block.phase([&](const ThreadIndex& index, Own& own) {
      own.scale = scale(shared_of(block));
      step(static_cast<std::size_t>(index.global()), own.scale);
    });
  }

 private:
  template <typename Block>
  PRL_HOST_DEVICE static float* shared_of(Block& block) {
    return static_cast<float*>(block.shared());
  }
  PRL_HOST_DEVICE void add_squares(const ThreadIndex& index, float* shared) const {
    float sum = 0.0F;
    for (auto p = static_cast<std::size_t>(index.thread); p < parameter_count; p += kStepThreads) {
      sum = multiply_add(gradient[p], gradient[p], sum);
    }
    shared[index.thread] = sum;
  }

  PRL_HOST_DEVICE float scale(const float* shared) const {
    if (max_gradient_norm <= 0.0F) return 1.0F;
    double squares = 0.0;
    for (std::int32_t n = 0; n < kStepThreads; ++n) squares += static_cast<double>(shared[n]);
    const double bounded = static_cast<double>(max_gradient_norm) / (std::sqrt(squares) + 1e-6);
    return static_cast<float>(bounded < 1.0 ? bounded : 1.0);
  }

  PRL_HOST_DEVICE void step(std::size_t p, float scale) const {
    if (p >= parameter_count) return;
    const float scaled = scale * gradient[p];
    const float m = decaying_average(factors.beta1, first_moment[p], (1.0F - factors.beta1) * scaled);
    const float v = decaying_average(factors.beta2, second_moment[p], (1.0F - factors.beta2) * scaled * scaled);
    first_moment[p] = m;
    second_moment[p] = v;
    parameters[p] -= factors.step_size * m / multiply_add(std::sqrt(v), factors.inverse_root, factors.epsilon);
  }
};

}  // namespace prl
