// How options are added to a command, so that help and errors read alike.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "runner/cli/option_values.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/config/spelling.hpp"

namespace prl {

// Binds an option to one of several names; an unknown name lists the known ones.
template <typename Value, typename Target>
CLI::Option* add_choice(CLI::App& command, const std::string& option, Target& target,
                        std::vector<std::pair<std::string, Value>> choices, const std::string& description) {
  std::vector<std::string> names;
  for (const auto& choice : choices) names.push_back(choice.first);
  const auto assign = [&target, choices, names, option](const CLI::results_t& results) {
    for (const auto& [name, value] : choices) {
      if (results.back() == name) {
        target = value;
        return true;
      }
    }
    throw UsageError(unknown_name(option, results.back(), names));
  };
  return command.add_option(option, assign, description)->type_name(fmt::format("{}", fmt::join(names, "|")));
}

// Throws UsageError if `name` is none of the choices of `option`.
inline void choose_by_name(const ChoiceField& choice, const std::string& option, const std::string& name) {
  const auto found = std::find(choice.names.begin(), choice.names.end(), name);
  if (found == choice.names.end()) {
    throw UsageError(unknown_name(option, name, {choice.names.begin(), choice.names.end()}));
  }
  choice.choose(static_cast<std::size_t>(found - choice.names.begin()));
}

template <typename Value>
inline constexpr bool kIsWhole = std::is_integral_v<Value> && !std::is_same_v<Value, bool>;
template <typename Value>
inline constexpr bool kIsWhole<std::optional<Value>> = kIsWhole<Value>;

// An option with a plain value: `type` is what --help calls it. Shows the target's value as the default.
template <typename Target>
CLI::Option* add_value(CLI::App& command, const std::string& option, Target& target, const char* type,
                       const std::string& description) {
  CLI::Option* const added = command.add_option(option, target, description)->type_name(type)->capture_default_str();
  if constexpr (kIsWhole<Target>) added->transform(decimal_number());
  if constexpr (std::is_same_v<Target, bool>) added->default_str(target ? "true" : "false");
  return added;
}

template <typename Target>
CLI::Option* add_collect_option(CLI::App& command, Target& mode, const std::string& description) {
  std::vector<std::pair<std::string, CollectMode>> by_name;
  for (const CollectMode known : kCollectModes) by_name.emplace_back(name_of(known), known);
  return add_choice<CollectMode>(command, "--collect", mode, by_name, description);
}

template <typename Target>
CLI::Option* add_action_option(CLI::App& command, const std::string& option, Target& action) {
  using enum EvaluationAction;
  return add_choice<EvaluationAction>(
      command, option, action,
      {{name_of(kMean), kMean}, {name_of(kSampled), kSampled}, {name_of(kEpsilonGreedy), kEpsilonGreedy}},
      "take the most likely action, a sampled one, or a random one in 1 % of the steps [mean; on Atari sampled, for "
      "DQN epsilon-greedy]");
}

inline CLI::Option* add_graph_option(CLI::App& command, GossipTopology& graph, const std::string& description) {
  std::vector<std::pair<std::string, GossipTopology>> by_name;
  for (const GossipTopology known : kGossipTopologies) by_name.emplace_back(name_of(known), known);
  return add_choice<GossipTopology>(command, "--graph", graph, by_name, description);
}

}  // namespace prl
