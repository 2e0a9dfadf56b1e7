#include "runner/cli/preset_warnings.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "runner/config/sb3_keywords.hpp"

namespace prl {
namespace {

constexpr std::array kOnlyOfCleanRl = {"--num-envs",
                                       "--num-steps",
                                       "--num-minibatches",
                                       "--update-epochs",
                                       "--clip-coef",
                                       "--clip-vloss",
                                       "--anneal-lr",
                                       "--norm-adv",
                                       "--env-id",
                                       "--start-e",
                                       "--end-e",
                                       "--train-frequency",
                                       "--target-network-frequency"};

// An option that the user wrote and that only CleanRL has, or "" if there is none.
std::string written_cleanrl_option(const TrainOptions& options) {
  for (const char* name : kOnlyOfCleanRl) {
    if (options.written.contains(name)) return name;
  }
  return "";
}

// A hyperparameter that the user wrote under Stable-Baselines3's name and not under prl's, or "" if there is none.
std::string written_sb3_keyword(const TrainOptions& options) {
  for (const Sb3Keyword& keyword : sb3_keywords()) {
    const bool is_own = keyword.name == keyword.same || options.settings.contains(keyword.name);
    const bool affects_learning = !keyword.only && keyword.same != "algorithm" && keyword.same != "tensorboard";
    if (!is_own && affects_learning && options.written.contains(option_name(keyword.name))) {
      return option_name(keyword.name);
    }
  }
  return "";
}

}  // namespace

std::vector<std::string> preset_warnings(const RulePreset& preset, const TrainOptions& options,
                                         const EnvironmentInfo& environment) {
  const std::vector<RulePreset> presets = presets_of(options.algorithm, environment.name, environment.action_kind());
  const auto suits = [&presets](std::string_view name) {
    const auto found = std::ranges::find(presets, name, &RulePreset::name);
    return found != presets.end() && found->caveat.empty();
  };
  std::vector<std::string> warnings;
  if (!preset.caveat.empty()) {
    const char* const remedy = suits("zoo") ? "--preset zoo has published ones" : "prl tune can search for better ones";
    warnings.push_back(
        fmt::format("--preset {} on {}: {}; {}", preset.name, options.base.environment, preset.caveat, remedy));
    return warnings;
  }
  if (!options.base.preset.empty() || !options.base.checkpoint.resume.empty()) return warnings;
  const auto warn_of = [&](const std::string& option, const char* library, const char* their_preset) {
    if (option.empty() || !suits(their_preset) || !warnings.empty()) return;
    warnings.push_back(
        fmt::format("{0} is an option of {1}, but the other settings are those of prl's preset {2}: give --preset {3} "
                    "for the defaults of {1}, or --preset {2} to keep these",
                    option, library, preset.name, their_preset));
  };
  if (!environment.image) warn_of(written_cleanrl_option(options), "CleanRL", "cleanrl");
  warn_of(written_sb3_keyword(options), "Stable-Baselines3", environment.image ? "sb3-atari" : "sb3-defaults");
  return warnings;
}

}  // namespace prl
