#include "envs/runtime/scale_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "core/policies/network_module.hpp"

namespace prl {
namespace {

// Gymnasium's tasks stay below these limits: LunarLander pays about 100, and Humanoid's contact forces are thousands.
constexpr float kHugeReward = 999.0F;
constexpr float kHugeObservation = 1e4F;
// Losses and running variances hold squares, and sums of these no longer fit a float32.
constexpr float kOverflowingValue = 1e17F;
constexpr int kActionsJudged = 256;
// A standard normal action is outside Humanoid's [-0.4, 0.4] in 69 % of the steps, and that task is learned.
constexpr double kNearlyAll = 0.9;

bool is_raw_column(const NetworkSpec& network, std::size_t column) {
  const auto holds_column = [column](const ColumnRange& range) { return range[0] <= column && column < range[1]; };
  return network.module != nullptr && std::ranges::any_of(network.module->description().raw_columns, holds_column);
}

}  // namespace

ScaleWatch::ScaleWatch(EnvironmentWarnings& warnings, const NetworkSpec& network, bool untrained)
    : warnings_(warnings),
      network_(network),
      reward_limit_(network.normalise_rewards ? kOverflowingValue : kHugeReward),
      observation_limit_(network.normalise_observations ? kOverflowingValue : kHugeObservation),
      clipped_(untrained && !network.squashed ? network.action_low.size() : 0) {
  if (network.is_table()) reward_limit_ = observation_limit_ = kOverflowingValue;
  if (network.clip_rewards) reward_limit_ = std::numeric_limits<float>::max();
  if (network.module != nullptr && !network.module->description().raw_columns.empty()) {
    observation_limit_ = kHugeObservation;
  }
}

bool ScaleWatch::overflows(const char* what, float value, float& limit) {
  const bool beyond = std::abs(value) > kOverflowingValue;
  limit = beyond ? std::numeric_limits<float>::max() : kOverflowingValue;
  if (beyond) {
    warnings_.raise(WarningKind::kOverflow,
                    fmt::format("the environment returned {} of {:.3g}, whose square is too large for float32: clip it "
                                "in the environment",
                                what, value));
  }
  return beyond;
}

void ScaleWatch::report_reward(float reward) {
  if (overflows("a reward", reward, reward_limit_)) return;
  warnings_.raise(WarningKind::kHugeReward,
                  fmt::format("the environment returned a reward of {:.3g}, and networks learn values near 1: give "
                              "--normalise-rewards true, or scale the rewards",
                              reward));
}

void ScaleWatch::report_observation(float value, int index) {
  // An agent's slot also holds its reward, which is reported as such.
  index %= network_.step_observation_size() / std::max(1, network_.agents);
  const bool is_raw = is_raw_column(network_, static_cast<std::size_t>(index));
  if (network_.normalise_observations && !is_raw && std::abs(value) <= kOverflowingValue) return;
  if (index >= network_.vector_size() || overflows("an observation", value, observation_limit_)) return;
  const char* const remedy =
      network_.module != nullptr
          ? "give --normalise-observations true for floats, and embed or scale integers in the module"
          : "give --normalise-observations true, or scale the observations";
  warnings_.raise(WarningKind::kHugeObservation,
                  fmt::format("the environment returned an observation of {:.3g} at index {}, and networks need inputs "
                              "near 1: {}",
                              value, index, remedy));
}

void ScaleWatch::see_actions(const float* actions, int count) {
  if (clipped_.empty()) return;
  const std::vector<float>& low = network_.action_low;
  const std::vector<float>& high = network_.action_high;
  for (int row = 0; row < count * std::max(1, network_.agents); ++row, ++actions_seen_) {
    for (std::size_t d = 0; d < clipped_.size(); ++d, ++actions) {
      clipped_[d] += *actions < low[d] || *actions > high[d] ? 1 : 0;
    }
  }
  if (actions_seen_ < kActionsJudged) return;
  for (std::size_t d = 0; d < clipped_.size(); ++d) {
    const double share = static_cast<double>(clipped_[d]) / actions_seen_;
    const bool rescaling_helps = low[d] < high[d] && (low[d] > -1.0F || high[d] < 1.0F);
    if (share <= kNearlyAll || !rescaling_helps) continue;
    warnings_.raise(
        WarningKind::kClippedActions,
        fmt::format("{:.0f} % of the first actions were clipped to [{}, {}] at index {}, because the policy "
                    "starts around 0: {}",
                    100 * share, low[d], high[d], d,
                    std::isfinite(high[d] - low[d]) ? "give --rescale-actions true"
                                                    : "give the Box finite bounds, and --rescale-actions true"));
  }
  clipped_.clear();
}

}  // namespace prl
