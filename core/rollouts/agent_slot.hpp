// One agent's fields (core/rollouts/observation_fields.hpp). It remains for programs written against the second
// release; the suite does not use it.
#pragma once

#include <cstdint>

#include "core/numerics/aligned_buffer.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

class AgentSlot {
 public:
  // An `agent` beyond the world's last one indexes into the worlds that follow `world`.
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

}  // namespace prl
