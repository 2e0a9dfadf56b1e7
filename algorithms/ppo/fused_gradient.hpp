// PPO's gradient of a minibatch in one kernel, which device/learning/ppo_gradient.hpp has for layers of 64 units.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/rollouts/resident_rollouts.hpp"

namespace prl {

// What a row adds to the diagnostics. The last term is 1 if its ratio is clipped.
enum PpoTerm : std::uint8_t { kPolicyTerm, kValueTerm, kEntropyTerm, kDivergenceTerm, kClippedTerm, kPpoTerms };

// A partial sum of the gradient begins at a multiple of 16 bytes.
constexpr std::size_t partial_sum_floats(std::size_t parameter_count) { return (parameter_count + 3) / 4 * 4; }

// All pointers are of the device's memory.
struct FusedMinibatch {
  TimeMajorSegment segment;        // with normalised observations
  const float* returns = nullptr;  // [T][N]
  std::int32_t size = 0;
  const std::int32_t* rows = nullptr;  // [size], of the segment
  const float* advantages = nullptr;   // [size], normalised
  const float* parameters = nullptr;
  const float* clip = nullptr;         // one number, which a replayed launch must read again
  float* partial_gradients = nullptr;  // [partial_sums(size)][partial_sum_floats()]; their sum is the gradient
  float* terms = nullptr;              // [kPpoTerms][size], written
};

class FusedPpoGradient {
 public:
  virtual ~FusedPpoGradient() = default;

  virtual std::int32_t partial_sums(std::int32_t size) const = 0;
  virtual void launch(const FusedMinibatch& minibatch, DeviceStream stream) = 0;
};

}  // namespace prl
