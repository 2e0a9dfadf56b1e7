// The environments by name: what each looks like, and how to make its workers.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/actor.hpp"
#include "core/actor_setting.hpp"
#include "core/evaluation_plan.hpp"

namespace prl {

struct EnvironmentInfo {
  std::string_view name;
  int observation_size = 0;
  int head_size = 0;  // action dimensions, or number of discrete actions
  bool discrete = false;
  int time_limit = 0;  // 0: none is known
  std::string_view autoreset;
  int state_bytes = 0;         // of one environment (VectorEnv::kKeptBytes); 0: it cannot be saved
  double solved_return = 0.0;  // the mean return that counts as solved: Gymnasium's, or the documents' for Pendulum-v1
  std::vector<int> action_counts = {};  // of MultiDiscrete actions
  bool truncates_anywhere = false;      // otherwise only at the time limit
  bool built_in = true;
  std::string software = {};           // the simulator's version, for the record
  std::vector<float> action_low = {};  // of continuous actions
  std::vector<float> action_high = {};
  int agents =
      0;  // of a multi-agent world (core/rollouts/observation_fields.hpp); the sizes above are then of one agent
  ImageShape image = {};
  bool clip_rewards = false;                // its protocol has learners see rewards clipped to [-1, 1]
  std::string action_space = {};            // of a Python environment, as JSON (python/prl/env_host/actions.py)
  std::vector<std::string> info_keys = {};  // whose values evaluations average
  std::vector<std::string> warnings = {};   // about how it is made
  std::vector<ImageShape> further_images = {};
  bool masked = false;       // a single agent's observations end with an action mask
  bool vectorised = false;   // a vector environment of the user's, whose members cannot be truncated one by one
  bool reset_steps = false;  // it is one with next-step autoreset
  // Of a Python environment, what --images and --action-masks came to, and its observation's parts as JSON.
  std::string images_choice = "whole";
  std::string mask_source = "none";
  std::string observation_parts = {};
  int table_states = 0;  // if it was opened for a table, the observation is the index of one of so many states
  std::vector<std::string> agent_names = {};
  // Its normalising wrappers were switched off, and prl normalises in their place (python/prl/env_host/normalisers.py).
  bool needs_normalised_observations = false;
  bool needs_normalised_rewards = false;

  ActionKind action_kind() const;
  // Floats of a step, of all agents.
  int action_size() const { return fitted({}).step_action_size(); }
  int step_observation_size() const { return fitted({}).step_observation_size(); }
  // `network` with this environment's inputs and outputs.
  NetworkSpec fitted(NetworkSpec network) const;
  bool fits(const NetworkSpec& network) const;
};

struct PlayedEpisodes {
  std::vector<double> returns;
  std::vector<double> infos = {};  // [episodes][EnvironmentInfo::info_keys]
  std::vector<double> agent_returns = {};  // [episodes][EnvironmentInfo::agents]
};

class EnvironmentWarnings;

class EnvironmentEntry {
 public:
  virtual ~EnvironmentEntry() = default;
  virtual EnvironmentInfo info() const = 0;
  virtual ActorFactory actors(const ActorSetting& setting) const = 0;
  virtual EnvironmentBatchFactory batches(const ActorSetting& setting) const = 0;
  // core/policies/policy_evaluation.hpp. No returns either if the environment fails.
  virtual std::vector<double> evaluate(const NetworkLayout& layout, const float* parameters, EpisodeRange episodes,
                                       std::uint64_t seed, EvaluationAction mode,
                                       const std::atomic<bool>& stop) const = 0;
  // The same with what the episodes' last steps had in `info`.
  virtual PlayedEpisodes play(const NetworkLayout& layout, const float* parameters, EpisodeRange episodes,
                              std::uint64_t seed, EvaluationAction mode, const std::atomic<bool>& stop) const {
    return {evaluate(layout, parameters, episodes, seed, mode, stop)};
  }
  // Before the first evaluation: the most instances that one simulator of an evaluation holds.
  virtual void set_evaluation_batch(int /*instances*/) const {}
  // What its workers have noticed; null if they do not watch it.
  virtual EnvironmentWarnings* warnings() const { return nullptr; }
  // In one line, why the environment has failed in this process; empty if it has not.
  virtual std::string failure() const { return ""; }
};

// The built-in environments, in the order in which they are listed.
const std::vector<const EnvironmentEntry*>& environments();

// Adds one, before a command line is read. It must live until the program ends. Throws std::invalid_argument if its name
// is taken.
void add_environment(const EnvironmentEntry& entry);

// The built-in environment of that name; null if there is none.
const EnvironmentEntry* find_environment(std::string_view name);

}  // namespace prl
