// The policy as actors and evaluations see it: observations in, actions out, one call a batch.
//
// A row's results depend on its observation, its environment's number and the step, and not on the batch around it. That
// is what makes synchronous modes bitwise identical.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "core/evaluation_plan.hpp"
#include "core/policies/exploration.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

struct ObservationBatch {
  const float* observations = nullptr;          // [rows][step_observation_size]
  std::span<const std::uint32_t> environments;  // each row's environment index in the run
  std::uint64_t step = 0;                       // with that index, the step selects the random numbers
  int step_of_segment = 0;
  // How far the whole run is, in steps of each environment, where asynchronous workers' own counts drift apart.
  std::optional<std::uint64_t> step_of_run = {};

  // The step that exploration schedules follow.
  std::uint64_t scheduled_step() const { return step_of_run.value_or(step); }
  int rows() const { return static_cast<int>(environments.size()); }
};

// Where a policy writes its outputs, one row per environment.
struct Decisions {
  float* actions = nullptr;
  float* log_probs = nullptr;      // one per agent
  float* values = nullptr;         // V(s), or max_a Q(s, a) if chosen_values are wanted
  float* chosen_values = nullptr;  // Q(s, a) of the action taken; null if not wanted
};

// No call allocates, except with --device cuda. `parameters` are flat, as the NetworkLayout says.
class ActingPolicy {
 public:
  virtual ~ActingPolicy() = default;

  // Sets where a recurrent policy reads and writes its states; see PolicyKernel::use_states().
  virtual void use_states(const float* /*before*/, float* /*after*/) {}

  // Chooses actions for training, with exploration.
  virtual void act(const float* parameters, const ObservationBatch& batch, const Decisions& out) = 0;

  // Writes only the values that act() would write, for bootstrapping.
  virtual void values(const float* parameters, const float* observations, int rows, bool action_values,
                      float* values) = 0;

  // Chooses actions for evaluation, which has random numbers of its own.
  virtual void evaluate(const float* parameters, const ObservationBatch& batch, EvaluationAction mode,
                        float* actions) = 0;
};

// Makes the policy that fits the layout's kind of network, for batches of up to `max_rows`.
std::unique_ptr<ActingPolicy> make_policy(const NetworkLayout& layout, std::uint64_t seed, int max_rows,
                                          const ExplorationSetting& exploration = {});

}  // namespace prl
