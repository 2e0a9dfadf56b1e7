#include "algorithms/registry.hpp"

#include <stdexcept>
#include <string>
#include <utility>

#include "algorithms/descriptor.hpp"
#include "algorithms/normalisation/learner_wrappers.hpp"

namespace prl {
namespace {

template <typename... Alternatives>
std::vector<RuleSetting> defaults_of(const std::variant<Alternatives...>*) {
  return {RuleSetting(Alternatives{})...};
}

std::vector<RuleSetting> all_settings() { return defaults_of(static_cast<const RuleSetting*>(nullptr)); }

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
