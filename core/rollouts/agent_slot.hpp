// How a multi-agent world is one environment, which no parallel mode can therefore split.
//
// Its action is the actions of all agents, its reward their mean, and its observation one slot an agent:
//
//   observation[observation_size]  mask[mask_size]  reward  end  active
//
// reward and end (core/rollouts/episode_end.hpp) are of the step that led here; active says whether the agent takes the next one. An
// agent that has just left keeps its final observation. A world's episode always ends as truncated, so that rollouts keep
// its final slots. python/prl/env_host/world.py writes the same.
#pragma once

#include <cstdint>
#include <limits>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

class AgentSlot {
 public:
  // `agent` may count on into the worlds that follow `world`.
  AgentSlot(const NetworkSpec& spec, const float* world, int agent)
      : observation_(world + area(agent, spec.step_observation_size() / spec.agents)),
        mask_(observation_ + spec.observation_size),
        outcome_(mask_ + spec.mask_size()) {}

  const float* observation() const { return observation_; }
  const float* mask() const { return mask_; }
  float reward() const { return outcome_[0]; }
  std::uint8_t end() const { return static_cast<std::uint8_t>(outcome_[1]); }
  bool active() const { return outcome_[2] != 0.0F; }

 private:
  const float* observation_;
  const float* mask_;
  const float* outcome_;
};

// Actions whose mask is 0 get probability 0.
inline void mask_logits(const float* mask, int count, float* logits) {
  for (int k = 0; k < count; ++k) logits[k] = mask[k] != 0.0F ? logits[k] : -std::numeric_limits<float>::infinity();
}

}  // namespace prl
