// A Descriptor holds all that the runner knows of an algorithm. Each algorithm has a function
// `Descriptor describe(const ItsSetting&)` in its folder.
//
// A descriptor describes one setting, because needs and capabilities may depend on it.
#pragma once

#include <memory>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

// What an algorithm supports. A `why_not` member is empty if the feature is supported. Otherwise it gives the reason,
// and the runner adds the options to change.
struct Capabilities {
  std::string_view why_not_discrete = {};
  std::string_view why_not_multi_discrete = {};
  std::string_view why_not_continuous = {};
  // Several learners step the same parameters: Hogwild, or a parameter server that takes gradients.
  std::string_view why_not_shared_parameters = {};
  // Learners that average their parameters: a parameter server, or gossip.
  std::string_view why_not_averaged = {};
  // Gradients that are compressed.
  std::string_view why_not_compressed = {};
  // Rounds that --cut-stragglers has shortened.
  std::string_view why_not_partial_rounds = {};
  std::string_view why_not_gpu_rollouts = {};
  // Why the setting needs learners that synchronise their parameters; empty if it does not.
  std::string_view needs_synchronisation = {};
  std::string_view why_not_on_tensors = "only ppo, a2c, vtrace, sac and dqn keep their state on the GPU";
  std::string_view why_not_sde = "its loss has no state-dependent deviations";
  // The algorithm learns from one worker's rollout at a time, into a replay buffer or a table. Others need a full batch.
  bool takes_single_rollouts = false;
  bool multi_agent = false;
  bool images = false;           // the algorithm can train a CNN
  bool splits_networks = false;  // threads can compute the gradients of separate networks at the same time
  int minibatch = 0;             // samples; 0 if an update does not depend on the length of a round
  bool recurrent = false;
  // Vector environments that spend a step on each reset leave rollouts of different lengths.
  std::string_view why_not_reset_steps = {};
  // Training the layers that only the value has.
  std::string_view why_not_value = {};
  // Training a user's PyTorch module.
  std::string_view why_not_module = "it works on the layers of prl's own networks";
  bool table = false;  // the algorithm learns a table of action values, and no network
};

// What one learner gets in a round.
struct RoundShape {
  int steps = 0;  // summed over all of the learner's environments
  int environments = 0;
  int shards = 0;
};

// The functions get the RuleSetting that the descriptor was made from.
struct Descriptor {
  std::string_view name;
  std::unique_ptr<Learner> (*make_learner)(const RuleSetting&, const NetworkLayout&, const LearnerPlan&,
                                           LearnerStorage) = nullptr;
  // Throws std::invalid_argument for rounds that the algorithm cannot learn from. Optional.
  void (*check_round)(const RuleSetting&, const RoundShape&) = nullptr;
  // Scales the settings that count all workers' steps or episodes down to one independent learner's share. Optional.
  void (*divide)(RuleSetting&, int workers) = nullptr;
  // Adapts the network to the algorithm's architecture. Throws std::invalid_argument if that is impossible. Optional.
  void (*fit_network)(const RuleSetting&, NetworkSpec&) = nullptr;
  bool normalises = false;  // the learner keeps the normalisation statistics itself
  CollectionNeeds needs = {};
  ExplorationSetting exploration = {};
  Capabilities capabilities = {};
};

Descriptor descriptor_of(const RuleSetting& setting);

// Descriptor::make_learner for a learner that is constructed from its setting.
template <typename ItsLearner, typename Setting>
std::unique_ptr<Learner> construct_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                           const LearnerPlan& plan, LearnerStorage storage) {
  return std::make_unique<ItsLearner>(layout, std::get<Setting>(setting), plan, std::move(storage));
}

// The value of Capabilities::why_not_sde for an algorithm that supports gSDE.
inline std::string_view why_not_sde(Backpropagation backpropagation) {
  return backpropagation == Backpropagation::kFlat ? "" : "it needs --backpropagation flat";
}

// Descriptor::check_round for a setting with check_round(setting, steps, shards).
template <typename Setting>
void check_steps_of(const RuleSetting& setting, const RoundShape& round) {
  check_round(std::get<Setting>(setting), round.steps, round.shards);
}

}  // namespace prl
