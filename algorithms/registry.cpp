#include "algorithms/registry.hpp"

#include <stdexcept>
#include <string>
#include <utility>

#include "algorithms/descriptor.hpp"
#include "algorithms/normalisation/learner_wrappers.hpp"
#include "algorithms/presets/atari.hpp"
#include "algorithms/presets/benchmark.hpp"
#include "algorithms/presets/cleanrl.hpp"
#include "algorithms/presets/default.hpp"
#include "algorithms/presets/solve.hpp"
#include "algorithms/presets/stable.hpp"
#include "algorithms/presets/zoo.hpp"

namespace prl {
namespace {

template <typename... Alternatives>
std::vector<RuleSetting> defaults_of(const std::variant<Alternatives...>*) {
  return {RuleSetting(Alternatives{})...};
}

std::vector<RuleSetting> all_settings() { return defaults_of(static_cast<const RuleSetting*>(nullptr)); }

// What preset zoo is for an environment that the zoo does not have.
std::optional<RulePreset> sb3_defaults(const RuleSetting& algorithm, ActionKind actions) {
  std::optional<RulePreset> preset = zoo_preset(algorithm, "");
  for (const RulePreset& own : descriptor_of(algorithm).presets("", actions)) {
    if (own.name == "zoo") preset = own;
  }
  if (!preset) return preset;
  preset->name = "sb3-defaults";
  preset->description = "Stable-Baselines3's defaults, network included";
  preset->caveat = {};
  if (auto* dqn = std::get_if<DqnSetting>(&preset->setting)) {
    preset->description = "Stable-Baselines3's defaults; epsilon falls over a tenth of the run";
    dqn->exploration.decay_steps = 10'000;  // of the default length; the command line scales it
  }
  return preset;
}

// CnnPolicy has one layer behind its convolutions, which policy and value share.
RulePreset with_nature_cnn(RulePreset preset) {
  preset.name = "sb3-atari";
  preset.description = "sb3-defaults with the network of its CnnPolicy";
  preset.network.hidden = {512};
  preset.network.shared_trunk = true;
  preset.network.activation = Activation::kRelu;
  return preset;
}

}  // namespace

std::vector<std::string_view> rule_names() {
  std::vector<std::string_view> names;
  for (const RuleSetting& setting : all_settings()) {
    if (!descriptor_of(setting).capabilities.table) names.push_back(name_of(setting));
  }
  return names;
}

Descriptor descriptor_of(const RuleSetting& setting) {
  return std::visit([](const auto& own) { return describe(own); }, setting);
}

std::string_view name_of(const RuleSetting& setting) { return descriptor_of(setting).name; }

CollectionNeeds needs_of(const RuleSetting& setting) { return descriptor_of(setting).needs; }

ExplorationSetting exploration_of(const RuleSetting& setting, int environments) {
  ExplorationSetting exploration = descriptor_of(setting).exploration;
  exploration.environments = environments;
  return exploration;
}

RuleSetting rule_of_part(RuleSetting setting, int workers) {
  if (const auto divide = descriptor_of(setting).divide) divide(setting, workers);
  return setting;
}

std::string_view why_not(std::string_view rule, ActionKind actions) {
  const Capabilities can = descriptor_of(default_setting(rule)).capabilities;
  if (actions == ActionKind::kContinuous) return can.why_not_continuous;
  return actions == ActionKind::kDiscrete ? can.why_not_discrete : can.why_not_multi_discrete;
}

RuleSetting default_setting(std::string_view rule) {
  for (RuleSetting& setting : all_settings()) {
    if (name_of(setting) == rule) return std::move(setting);
  }
  throw std::invalid_argument("there is no algorithm '" + std::string(rule) + "'");
}

std::vector<SettingField> fields_of(RuleSetting& setting) {
  return std::visit([](auto& rule) { return fields_of(rule); }, setting);
}

std::vector<RulePreset> presets_of(std::string_view rule, std::string_view environment, ActionKind actions) {
  if (environment.starts_with("gym:")) environment.remove_prefix(4);
  // With continuous=true it is the task that Gymnasium also registers under this name.
  if (environment.starts_with("LunarLander-") && actions == ActionKind::kContinuous)
    environment = "LunarLanderContinuous";
  const RuleSetting defaults = default_setting(rule);
  std::vector<RulePreset> presets = descriptor_of(defaults).presets(environment, actions);
  if (descriptor_of(defaults).capabilities.table) return presets;
  for (const auto& published : {cleanrl_preset(defaults, actions), zoo_preset(defaults, environment)}) {
    if (published) presets.push_back(*published);
  }
  for (const RulePreset& stable : stable_presets(presets, environment)) {
    presets.push_back(stable);
    if (stable.name == "apex-stable") presets.push_back(as_default(stable));
  }
  for (const RulePreset& atari : atari_presets(defaults)) presets.push_back(atari);
  if (const auto library = sb3_defaults(defaults, actions)) {
    presets.push_back(*library);
    if (descriptor_of(defaults).capabilities.images) presets.push_back(with_nature_cnn(*library));
  }
  if (const auto solving = solve_preset(defaults, environment, actions)) presets.push_back(*solving);
  if (const auto timed = benchmark_preset(defaults, environment, actions)) presets.push_back(*timed);
  presets.insert(presets.begin(), default_preset(presets, environment));
  return presets;
}

void check_round(const RuleSetting& setting, int steps_per_round, int environments, int shards) {
  if (const auto check = descriptor_of(setting).check_round) check(setting, {steps_per_round, environments, shards});
}

int gradient_parts_of(const RuleSetting& setting, const NetworkSpec& network) {
  return descriptor_of(setting).capabilities.splits_networks && !network.shared_trunk && !network.image ? 2 : 1;
}

std::unique_ptr<Learner> make_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                      const LearnerPlan& planned, LearnerStorage storage) {
  LearnerPlan plan = planned;
  plan.absent_steps = plan.absent_steps || layout.spec.reset_steps;
  const SharedParameters* const shared = storage.shared;
  auto learner = descriptor_of(setting).make_learner(setting, layout, plan, std::move(storage));
  return with_wrappers(std::move(learner), setting, layout, plan, shared);
}

}  // namespace prl
