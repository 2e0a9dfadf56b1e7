#include "runner/cli/soft_target.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "runner/cli/preset_choice.hpp"
#include "runner/cli/starting_checkpoint.hpp"
#include "runner/cli/stored_settings.hpp"

namespace prl {
namespace {

// A smaller tau is usually meant for every update.
constexpr float kSmallTau = 0.1F;
// This is twice the lag, in updates, of the smallest usual tau, which is 0.001 in every update.
constexpr double kUsualTargetLag = 2000.0;
// Values travel back by about one step for each lag, so a run needs many lags.
constexpr double kFewestTargetLags = 10.0;

}  // namespace

void settle_soft_target(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings) {
  const auto* const dqn = std::get_if<DqnSetting>(&preset.setting);
  if (dqn == nullptr || !options.settings.contains("tau")) return;
  auto& tau = std::get<std::optional<float>>(options.settings.at("tau"));
  if (!tau || !(*tau >= 0.0F && *tau < 1.0F)) return;
  const CheckpointSetting& checkpoint = options.base.checkpoint;
  const bool resumes = keeps_stored_settings(checkpoint);
  bool ignores_tau = false;
  read_starting_checkpoint(checkpoint, [&](const Json& header) { ignores_tau = header.value("ignores_tau", false); });
  if (resumes && ignores_tau) {
    tau = 1.0F;
    warnings.push_back(kept_setting_warning("tau", *tau));
    return;
  }
  // Every setting of a resumed run counts as given, so there only the written options tell.
  const std::set<std::string>& named = resumes ? options.written : options.given;
  const bool is_alone = named.contains("--tau") && !named.contains("--target-interval") &&
                        !named.contains("--polyak-steps") && !options.sb3.target_update_interval;
  if (!is_alone || *tau == 0.0F || *tau >= kSmallTau || is_preset_of_library(preset.name)) return;
  auto& interval = std::get<std::optional<int>>(options.settings.at("target_interval"));
  const int updates_between = interval.value_or(dqn->target_interval);
  if (updates_between == 1) return;
  if (resumes) {
    warnings.push_back(kept_setting_warning("target_interval", static_cast<float>(updates_between)));
    return;
  }
  interval = 1;
  options.given.insert("--target-interval");
  warnings.push_back(
      fmt::format("--tau {} implies --target-interval 1, since the target network would barely move with the preset's "
                  "{} updates between its moves: give --target-interval to choose",
                  *tau, updates_between));
}

void warn_of_slow_target(RunConfiguration& configuration) {
  const auto* const dqn = std::get_if<DqnSetting>(&configuration.rule);
  if (dqn == nullptr) return;
  const double kept_share = std::pow(1.0 - static_cast<double>(dqn->tau), static_cast<double>(dqn->polyak_steps));
  // A move that covers half of the distance is nearly a copy, whose interval is the user's or the preset's choice.
  if (kept_share <= 0.5) return;
  // With the interval 0 the target moves when learners synchronise, which is at most once a round.
  const int updates_of_round = std::max(1, configuration.steps_per_round / dqn->train_every);
  const int interval = dqn->target_interval > 0 ? dqn->target_interval : updates_of_round;
  const double share_per_update = (1.0 - kept_share) / interval;
  const long updates = std::max(0L, configuration.steps() - dqn->learning_starts) / dqn->train_every;
  const double lags_in_run = share_per_update * static_cast<double>(updates);
  if (share_per_update * kUsualTargetLag >= 1.0 || lags_in_run >= kFewestTargetLags) return;
  configuration.warnings.push_back(
      fmt::format("with tau {} and a target_interval of {}, the target network barely moves in the run's {} updates: "
                  "give a new run {}a larger --tau",
                  dqn->tau, dqn->target_interval, updates, interval > 1 ? "--target-interval 1, or " : ""));
}

}  // namespace prl
