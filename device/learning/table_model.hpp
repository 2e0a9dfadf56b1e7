// A kernel's view of a TransitionTable (envs/tabular/transition_table.hpp). Both draw the same transitions.
#pragma once

#include <cstdint>

#include "core/numerics/random.hpp"
#include "core/tabular_transition.hpp"

namespace prl {

struct ModelOutcome {
  double cumulative_probability = 0.0;  // within its pair; infinite at the pair's last outcome
  double reward = 0.0;
  std::int32_t next_state = 0;
  std::int32_t end = 0;  // kTerminated or 0
};

struct TableModel {
  int state_count = 0;
  int action_count = 0;
  const std::uint32_t* first_outcomes = nullptr;  // [states, actions]
  const ModelOutcome* outcomes = nullptr;
  const double* cumulative_start = nullptr;  // [states]

  PRL_HOST_DEVICE int states() const { return state_count; }
  PRL_HOST_DEVICE int actions() const { return action_count; }

  PRL_HOST_DEVICE int draw_start(Rng& rng) const {
    const auto u = rng.uniform<double>();
    int low = 0;
    int high = state_count - 1;
    while (low < high) {
      const int middle = (low + high) / 2;
      if (u < cumulative_start[middle]) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  PRL_HOST_DEVICE TabularTransition draw_step(int state, int action, Rng& rng) const {
    const ModelOutcome* outcome = outcomes + first_outcomes[state * action_count + action];
    const auto u = rng.uniform<double>();
    while (u >= outcome->cumulative_probability) ++outcome;
    return {state, action, outcome->next_state, static_cast<std::uint8_t>(outcome->end), outcome->reward};
  }
};

}  // namespace prl
