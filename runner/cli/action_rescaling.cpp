// Decides whether a run rescales its actions, where --rescale-actions does not say.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>
#include <optional>
#include <vector>

#include "runner/cli/configure_steps.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/io/policy_file.hpp"

namespace prl {
namespace {

// Of a standard normal policy's actions, 31 % are within Humanoid's [-0.4, 0.4], and that task is learned.
constexpr double kFewestUnclipped = 0.2;
// In standard deviations. A policy takes very long to move its mean further. InvertedPendulum's bounds are at 3.
constexpr double kFarthestReach = 4.0;
// A larger bound is a way to write "no bound", and says nothing about the scale of good actions.
constexpr double kLargestRealBound = 1e6;

struct ActionBounds {
  double low = -std::numeric_limits<double>::infinity();
  double high = std::numeric_limits<double>::infinity();

  bool is_finite() const { return std::isfinite(high - low); }
  double reach() const { return std::max(std::abs(low), std::abs(high)); }
};

// The bounds of every action. Agents with unequal action spaces add their own to those that they share.
std::vector<ActionBounds> bounds_of_actions(const EnvironmentInfo& environment) {
  std::vector<ActionBounds> bounds;
  bounds.reserve(environment.action_low.size());
  for (std::size_t i = 0; i < environment.action_low.size(); ++i) {
    bounds.push_back({static_cast<double>(environment.action_low[i]), static_cast<double>(environment.action_high[i])});
  }
  for (const Json& own : Json::parse(environment.action_space).value("agent_bounds", Json::array())) {
    ActionBounds& added = bounds.emplace_back();
    if (!own.at(0).is_null()) added.low = own.at(0).get<double>();
    if (!own.at(1).is_null()) added.high = own.at(1).get<double>();
  }
  return bounds;
}

bool clips_most_actions(const ActionBounds& bounds, double deviation) {
  if (bounds.low >= bounds.high || (bounds.low <= -1.0 && bounds.high >= 1.0)) return false;
  const auto share_below = [deviation](double bound) {
    return 0.5 * std::erfc(-bound / deviation / std::numbers::sqrt2);
  };
  return share_below(bounds.high) - share_below(bounds.low) < kFewestUnclipped;
}

bool bounds_need_rescaling(const RunConfiguration& c) {
  const std::vector<ActionBounds> bounds = bounds_of_actions(environment_of(c).info());
  // The deviation of gSDE depends on the network's features, so its initial value says little.
  const double deviation = c.network.sde ? 1.0 : std::exp(static_cast<double>(c.network.initial_log_std));
  const auto clipped =
      std::ranges::find_if(bounds, [deviation](const ActionBounds& one) { return clips_most_actions(one, deviation); });
  if (clipped != bounds.end() && !std::ranges::all_of(bounds, &ActionBounds::is_finite)) {
    throw UsageError(
        fmt::format("{} would clip most actions to [{:g}, {:g}], and a Box with infinite bounds cannot be "
                    "rescaled: give it finite bounds, or give --rescale-actions false",
                    c.environment, clipped->low, clipped->high));
  }
  if (clipped != bounds.end()) return true;
  // The other libraries' settings were found without rescaling.
  if (is_preset_of_library(c.preset)) return false;
  const double reach = std::ranges::max(bounds, {}, &ActionBounds::reach).reach();
  return reach > kFarthestReach * std::max(1.0, deviation) && reach <= kLargestRealBound;
}

std::optional<bool> rescaling_of_starting_file(const RunConfiguration& c) {
  std::optional<bool> rescaled;
  if (const CheckpointFile* const file = starting_checkpoint(c.settings)) {
    file->read_header([&](const Json& header) { rescaled = header.at("settings").value("/rescale_actions", false); });
  } else if (c.settings.initial_policy != nullptr) {
    rescaled = c.settings.initial_policy->rescaled_actions;
  }
  return rescaled;
}

}  // namespace

void rescale_actions_if_needed(RunConfiguration& configuration) {
  RunConfiguration& c = configuration;
  if (!is_python_environment(c.environment) || c.network.action_low.empty()) return;
  std::optional<bool> rescales = rescaling_of_starting_file(c);
  // A squashed policy maps its actions to the bounds by itself.
  if (!rescales) rescales = !c.network.squashed && bounds_need_rescaling(c);
  if (!*rescales) return;
  c.environment_options.rescale_actions = true;
  c.opened_environment = open_environment(c.environment, c.environment_options);
  const EnvironmentInfo rescaled = c.opened_environment->info();
  c.network.action_low = rescaled.action_low;
  c.network.action_high = rescaled.action_high;
}

}  // namespace prl
