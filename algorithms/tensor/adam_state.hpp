// Hands Adam's state from the CPU's optimiser, which checkpoints read and write, to the device's and back.
#pragma once

#include <algorithm>

#include "algorithms/optimisers/adam.hpp"
#include "algorithms/tensor/tensor_learner.hpp"

namespace prl {

inline TensorOptimiserState state_of(Adam& adam) {
  return {.first_moment = {adam.first_moment().begin(), adam.first_moment().end()},
          .second_moment = {adam.second_moment().begin(), adam.second_moment().end()},
          .updates = adam.updates()};
}

inline void restore_moments(const TensorOptimiserState& from, Adam& adam) {
  std::ranges::copy(from.first_moment, adam.first_moment().begin());
  std::ranges::copy(from.second_moment, adam.second_moment().begin());
}

}  // namespace prl
