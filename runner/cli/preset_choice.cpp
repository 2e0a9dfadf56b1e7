#include "runner/cli/preset_choice.hpp"

#include <string>
#include <utility>
#include <vector>

#include "algorithms/descriptor.hpp"
#include "runner/cli/starting_checkpoint.hpp"
#include "runner/config/spelling.hpp"

namespace prl {
namespace {

RulePreset preset_named(std::string_view name, const std::vector<RulePreset>& presets) {
  std::vector<std::string> names;
  for (const RulePreset& preset : presets) {
    if (preset.name == name) return preset;
    names.emplace_back(preset.name);
  }
  throw UsageError(unknown_name("--preset", name, names));
}

// The preset of the checkpoint that the run starts from, or "" if it has none of this algorithm.
std::string preset_of_checkpoint(const TrainOptions& options) {
  std::string name;
  read_starting_checkpoint(options.base.checkpoint, [&](const Json& header) {
    if (header.at("settings").at("/algorithm") != options.algorithm) return;
    name = header.at("options").value("preset", "");
  });
  return name;
}

// The named preset whose network suits the observations, or "" if the default's own does.
std::string_view preset_for_observations(const TrainOptions& options, std::string_view name,
                                         const EnvironmentInfo& environment) {
  if (environment.image) {
    if (!descriptor_of(default_setting(options.algorithm)).capabilities.images) return "";
    return name == kApexDefaultPreset ? "apex-atari" : "atari";
  }
  const bool is_actor_critic = options.algorithm == "a2c" || options.algorithm == "vtrace";
  if (options.algorithm != "ppo" && !is_actor_critic) return "";
  const bool is_recurrent = std::get<std::optional<std::string>>(options.settings.at("recurrent")) == "lstm";
  // With the default's own settings, A2C and V-trace stayed at chance on a task that needs memory.
  if (is_actor_critic) return is_recurrent ? "tuned" : "";
  if (is_recurrent) return "lstm";
  const bool is_symbolic = environment.images_choice == "none" && options.base.environment_options.images == "auto";
  return is_symbolic ? "symbols" : "";
}

RulePreset fitted_default(const TrainOptions& options, std::string_view name, const EnvironmentInfo& environment,
                          const std::vector<RulePreset>& presets) {
  const std::string_view base = preset_for_observations(options, name, environment);
  RulePreset preset = preset_named(base.empty() ? name : base, presets);
  // Atari's protocol clips the rewards instead, and preset lstm normalises already.
  if (environment.clip_rewards || preset.name == "lstm") return preset;
  preset.name = name == kApexDefaultPreset ? kApexDefaultPreset : kDefaultPreset;  // `name` does not last
  preset.caveat = {};
  preset.network.normalise_observations = true;
  preset.network.normalise_rewards = true;
  if (environment.image) {
    preset.network.normalise_observations = environment.fitted({}).vector_size() > 0;
  }
  // These learners cannot normalise. They take only built-in tasks, whose scales need no normalisation.
  if (options.base.gpu_learner != GpuLearner::kAuto && options.base.gpu_learner != GpuLearner::kProcessor) {
    preset.network.normalise_observations = false;
    preset.network.normalise_rewards = false;
  }
  return preset;
}

int rounded_up_to_multiple(int count, int factor) { return (count - 1) / factor * factor + factor; }

}  // namespace

bool is_preset_of_library(std::string_view name) {
  return name == "zoo" || name == "cleanrl" || name.starts_with("sb3-");
}

RulePreset choose_preset(const TrainOptions& typed, const TrainOptions& options, const EnvironmentInfo& environment) {
  const std::vector<RulePreset> presets = presets_of(options.algorithm, environment.name, environment.action_kind());
  std::string name = typed.base.preset;
  if (name.empty() && !options.table) name = preset_of_checkpoint(options);
  if (name.empty()) {
    name = options.base.preset.empty() ? presets.front().name : options.base.preset;
    const bool has_cnn = environment.image && descriptor_of(presets.front().setting).capabilities.images;
    if (has_cnn && name == "sb3-defaults") name = "sb3-atari";
  }
  if (is_default_preset(name)) return fitted_default(options, name, environment, presets);
  return preset_named(name, presets);
}

void fit_default_sizes(const TrainOptions& options, RulePreset& preset, RunConfiguration& configuration) {
  RunConfiguration& c = configuration;
  // Validation refuses counts beyond these.
  constexpr int kMostShared = 16'777'216;
  const auto can_share = [](int count) { return count >= 1 && count <= kMostShared; };
  if (!is_default_preset(preset.name) || !can_share(c.workers) || !can_share(c.environments)) return;
  const bool needs_equal_shares = c.agreement != Agreement::kNone || c.free_running();
  const bool has_own_count = preset.environments > 0 && !options.given.contains("--envs");
  if (has_own_count && (needs_equal_shares || c.workers > c.environments)) {
    c.environments = rounded_up_to_multiple(c.environments, c.workers);
  }
  preset.steps_per_round = rounded_up_to_multiple(preset.steps_per_round, c.environments);
  if (auto* const reinforce = std::get_if<ReinforceSetting>(&preset.setting)) {
    reinforce->episodes = rounded_up_to_multiple(reinforce->episodes, c.environments);
  }
}

}  // namespace prl
