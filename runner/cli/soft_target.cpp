// Keeps DQN's soft target network from standing still.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "runner/cli/configure.hpp"
#include "runner/cli/configure_steps.hpp"
#include "runner/io/checkpoint_file.hpp"

namespace prl {
namespace {

// A smaller tau is usually meant for every update.
constexpr float kSmallTau = 0.1F;
// This is twice the lag, in updates, of the smallest usual tau, which is 0.001 in every update.
constexpr double kUsualTargetLag = 2000.0;
// Values travel back by about one step for each lag, so a run needs many lags.
constexpr double kFewestTargetLags = 10.0;

}  // namespace

std::string kept_setting_warning(std::string_view name, const std::string& stored) {
  return fmt::format("the resumed run keeps its stored {} of {}, although a new run with these options would differ",
                     name, stored);
}

void settle_soft_target(const RulePreset& preset, RunConfiguration& c) {
  Settings& settings = c.settings;
  const auto* const dqn = std::get_if<DqnSetting>(&preset.setting);
  const float tau = settings.get<float>("--tau").value_or(1.0F);
  if (dqn == nullptr || !(tau >= 0.0F && tau < 1.0F)) return;
  const bool resumes = keeps_stored_settings(settings);
  bool ignores_tau = false;
  if (resumes) {
    settings.resumed->read_header([&](const Json& header) { ignores_tau = header.value("ignores_tau", false); });
  }
  if (ignores_tau) {
    settings.set("--tau", 1, Source::kCheckpoint);
    c.warnings.push_back(kept_setting_warning("tau", "1"));
    return;
  }

  const auto is_typed = [&settings](const char* option) {
    return settings.given(option) && !settings.is_from(option, Source::kCheckpoint);
  };
  const bool is_alone = is_typed("--tau") && !is_typed("--target-interval") && !is_typed("--polyak-steps") &&
                        !settings.has("--target-update-interval");
  if (!is_alone || tau == 0.0F || tau >= kSmallTau || is_preset_of_library(preset.name)) return;
  const int updates_between = settings.get<int>("--target-interval").value_or(dqn->target_interval);
  if (updates_between == 1) return;
  if (resumes) {
    c.warnings.push_back(kept_setting_warning("target_interval", std::to_string(updates_between)));
    return;
  }
  settings.set("--target-interval", 1, Source::kImplied);
  c.warnings.push_back(
      fmt::format("--tau {} implies --target-interval 1, since the target network would barely move with the preset's "
                  "{} updates between its moves: give --target-interval to choose",
                  tau, updates_between));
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
