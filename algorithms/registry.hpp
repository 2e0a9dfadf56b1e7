// The algorithms by name. To add one, list its setting in RuleSetting: the rest comes from its descriptor
// (algorithms/descriptor.hpp).
#pragma once

#include <memory>
#include <string_view>
#include <variant>
#include <vector>

#include "algorithms/actor_critic/actor_critic_setting.hpp"
#include "algorithms/dqn/dqn_setting.hpp"
#include "algorithms/multi_agent/multi_agent_setting.hpp"
#include "algorithms/ppo/ppo_setting.hpp"
#include "algorithms/reinforce/reinforce_setting.hpp"
#include "algorithms/sac/sac_setting.hpp"
#include "algorithms/setting_field.hpp"
#include "algorithms/temporal_difference/td_setting.hpp"
#include "algorithms/trpo/trpo_setting.hpp"
#include "core/learner.hpp"
#include "core/policies/exploration.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

using RuleSetting = std::variant<PpoSetting, A2cSetting, VtraceSetting, DqnSetting, ReinforceSetting, SacSetting,
                                 TrpoSetting, IppoSetting, MappoSetting, TdQLearningSetting, TdSarsaSetting>;

// What a rule needs of collecting beside plain rollouts.
struct CollectionNeeds {
  bool cut_observations = false;    // core/rollouts/segment.hpp
  bool action_values = false;       // core/rollouts/segment.hpp
  bool continued_segments = false;  // of the same environments: samples reach from one into the next
  int episodes = 0;                 // whole ones a round, all environments together; 0: a fixed number of steps
};

// Named settings of rule and network, the same for every collection mode; single values can be overridden.
struct RulePreset {
  std::string_view name;
  std::string_view description;
  NetworkSpec network;  // hidden layers, trunk, activation, initial log std; sizes come from the environment
  RuleSetting setting;
  int steps_per_round = 2048;    // of rules whose rounds are a fixed number of steps
  int environments = 0;          // 0: the run's default
  std::string_view caveat = {};  // what a user who chose it for this environment should know
  bool stagger_resets = false;
  long steps = 100'000;  // of a run that names no length
};

// What a run gets if it names no preset, and the same for --algorithm ape-x.
inline constexpr std::string_view kDefaultPreset = "default";
inline constexpr std::string_view kApexDefaultPreset = "apex-default";

inline bool is_default_preset(std::string_view name) { return name == kDefaultPreset || name == kApexDefaultPreset; }

// The algorithms that train a network, as --algorithm takes them, in the order in which they are listed.
std::vector<std::string_view> rule_names();

std::string_view name_of(const RuleSetting& setting);

// Default settings of the rule with that name. Throws std::invalid_argument.
RuleSetting default_setting(std::string_view rule);

// Pointers into `setting`, which must outlive them.
std::vector<SettingField> fields_of(RuleSetting& setting);

CollectionNeeds needs_of(const RuleSetting& setting);

// How the rule acts while collecting, in a run of that many environments.
ExplorationSetting exploration_of(const RuleSetting& setting, int environments);

// The rule of one of several workers that learn by themselves, each from its part of the environments: what counts the
// steps or episodes of all of them is divided.
RuleSetting rule_of_part(RuleSetting setting, int workers);

// Why the rule has no use for actions of that kind; empty where it has.
std::string_view why_not(std::string_view rule, ActionKind actions);

// The presets of a rule for an environment, the default first. They are in algorithms/presets/.
std::vector<RulePreset> presets_of(std::string_view rule, std::string_view environment,
                                   ActionKind actions = ActionKind::kDiscrete);

// Throws std::invalid_argument with one line unless rounds of that size can be learned from with that many shards.
void check_round(const RuleSetting& setting, int steps_per_round, int environments, int shards);

// The learner's gradient_parts().
int gradient_parts_of(const RuleSetting& setting, const NetworkSpec& network);

// Parameters are taken as they are in `storage`.
std::unique_ptr<Learner> make_learner(const RuleSetting& setting, const NetworkLayout& layout, const LearnerPlan& plan,
                                      LearnerStorage storage);

}  // namespace prl
