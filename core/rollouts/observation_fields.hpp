// The fields of one observation, in this order. python/prl/env_host/ writes the same layout.
//
//   image     uint8 [channels][height][width]   none or several, each filled up to a word
//   vector    float32 [size]                    all else that the network sees, flattened
//   mask      float32 [head_size]               0 for an illegal action
//   reward, end, active   float32               of an agent in a world
//
// A multi-agent world is one environment, so no parallel mode can split it. Its observation has one such row per agent,
// and a field's row index continues through the agents of the following worlds. reward and end
// (core/rollouts/episode_end.hpp) belong to the step that led here, and active says whether the agent takes the next
// one. An agent that has just left keeps its final observation. A world's episode always ends as truncated, so that
// rollouts keep its final rows.
#pragma once

#include <cstdint>
#include <limits>
#include <vector>

#include "core/rollouts/field.hpp"

namespace prl {

struct ObservationFields {
  std::vector<TypedField<std::uint8_t>> images;
  TypedField<float> vector;
  TypedField<float> mask;
  TypedField<float> reward;
  TypedField<float> end;
  TypedField<float> active;
  // The mask in the rows that a learner passes to its network (NetworkSpec::sample_size()); `mask` for a single agent.
  TypedField<float> sample_mask;
};

inline constexpr float kMaskedLogit = -std::numeric_limits<float>::infinity();

// Actions whose mask is 0 get probability 0.
inline void mask_logits(const float* mask, int count, float* logits) {
  for (int k = 0; k < count; ++k) logits[k] = mask[k] != 0.0F ? logits[k] : kMaskedLogit;
}

// Applies mask_logits() to each row of `heads`, with the mask in the same row of `observations`.
inline void mask_heads(const TypedField<float>& mask, const float* observations, int rows, float* heads) {
  for (int row = 0; mask.size() > 0 && row < rows; ++row, heads += mask.size()) {
    mask_logits(mask.of(observations, row), mask.size(), heads);
  }
}

}  // namespace prl
