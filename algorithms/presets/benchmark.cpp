#include "algorithms/presets/benchmark.hpp"

#include "algorithms/presets/solve.hpp"

namespace prl {
namespace {

// PPO gets more environments and less action noise, which are meant to keep it from settling on a slow gait.
void set_ppo_for_half_cheetah(RulePreset& preset) {
  preset.environments = 64;
  preset.network.initial_log_std = -1.2F;
}

// SAC needs the many random steps and the high discount, or some seeds settle on a slow gait.
void set_sac_for_half_cheetah(RulePreset& preset, SacSetting& setting, std::string_view environment) {
  setting.learning_rate = 2e-3F;
  setting.anneal_learning_rate = true;
  setting.gamma = 0.985F;
  setting.tau = 0.02F;
  setting.temperature = 0.2F;
  setting.learning_starts = 8192;
  if (environment.starts_with("HalfCheetah-")) {
    preset.stagger_resets = true;
    preset.caveat = {};
  } else {
    preset.caveat = "it has no settings for this environment and uses those of HalfCheetah-v5";
  }
}

// TRPO takes the short horizon of PPO's settings for HalfCheetah, and the RL Zoo's bound on the KL divergence.
RulePreset trpo_for_half_cheetah(std::string_view environment) {
  RulePreset preset;
  preset.name = "benchmark";
  preset.description = "learns HalfCheetah: 64x64 with normalisation, 32 environments";
  preset.network.hidden = {64, 64};
  preset.network.activation = Activation::kRelu;
  preset.network.shared_trunk = false;
  preset.network.normalise_observations = true;
  preset.network.normalise_rewards = true;
  preset.network.initial_log_std = -0.9F;
  preset.environments = 32;
  preset.steps_per_round = 2048;
  preset.setting = TrpoSetting{
      .gamma = 0.97F, .gae_lambda = 0.8F, .target_kl = 0.04F, .cg_steps = 10, .epochs = 5, .minibatch = 256};
  if (environment.starts_with("HalfCheetah-")) {
    preset.stagger_resets = true;
  } else {
    preset.caveat = "it has no settings for this environment and uses those of HalfCheetah-v5";
  }
  return preset;
}

}  // namespace

std::optional<RulePreset> benchmark_preset(const RuleSetting& algorithm, std::string_view environment,
                                           ActionKind actions) {
  if (std::holds_alternative<TrpoSetting>(algorithm)) return trpo_for_half_cheetah(environment);
  std::optional<RulePreset> preset = solve_preset(algorithm, environment, actions);
  if (!preset) return std::nullopt;
  preset->name = "benchmark";
  preset->description = "the stopwatch's trainings: PPO on HalfCheetah or LunarLander, and SAC on HalfCheetah";
  if (auto* const sac = std::get_if<SacSetting>(&preset->setting)) {
    set_sac_for_half_cheetah(*preset, *sac, environment);
  } else if (actions == ActionKind::kContinuous) {
    set_ppo_for_half_cheetah(*preset);
  }
  return preset;
}

}  // namespace prl
