#include "algorithms/presets/atari.hpp"

namespace prl {
namespace {

RulePreset preset_of(std::string_view description, const RuleSetting& setting, int environments, int steps_each) {
  return {.name = "atari",
          .description = description,
          .network = {.hidden = {512}, .activation = Activation::kRelu},
          .setting = setting,
          .steps_per_round = environments * steps_each,
          .environments = environments};
}

// RL Baselines3 Zoo, hyperparams/ppo.yml.
std::vector<RulePreset> presets_for(const PpoSetting& /*defaults*/) {
  PpoSetting setting;
  setting.learning_rate = 2.5e-4F;
  setting.anneal_learning_rate = setting.anneal_clip = true;
  setting.loss.clip = 0.1F;
  setting.loss.entropy_coefficient = 0.01F;
  setting.epochs = 4;
  setting.minibatch = 256;
  return {preset_of("for images: 8 environments of 128 steps, 4 epochs, clip 0.1", setting, 8, 128)};
}

// RL Baselines3 Zoo, hyperparams/a2c.yml. Deviation: RMSProp's mean square starts at 0, not at 1.
std::vector<RulePreset> presets_for(const A2cSetting& /*defaults*/) {
  A2cSetting setting;
  setting.learner.loss.entropy_coefficient = 0.01F;
  setting.learner.loss.value_coefficient = 0.25F;
  return {preset_of("for images: 16 environments of 5 steps, RMSProp", setting, 16, 5)};
}

// The unroll length, learning rate and entropy bonus of Espeholt et al., "IMPALA" (ICML 2018), appendix G. The paper's
// epsilon and gradient norm are for a loss that is summed over the batch, so A2C's are used instead.
std::vector<RulePreset> presets_for(const VtraceSetting& /*defaults*/) {
  VtraceSetting setting;
  setting.learner.optimiser.learning_rate = 6e-4F;
  setting.learner.optimiser.anneal_learning_rate = true;
  setting.learner.loss.entropy_coefficient = 0.01F;
  return {preset_of("for images: 16 environments of 20 steps, RMSProp", setting, 16, 20)};
}

// RL Baselines3 Zoo, hyperparams/dqn.yml, but with 8 environments to share out, and learning from step 20,000 as in Hessel
// et al., "Rainbow" (AAAI 2018).
std::vector<RulePreset> presets_for(const DqnSetting& /*defaults*/) {
  DqnSetting setting;
  setting.learning_rate = 1e-4F;
  setting.loss.double_q = false;
  setting.batch = 32;
  setting.learning_starts = 20'000;
  setting.train_every = 4;
  setting.target_interval = 250;
  setting.adam.epsilon = 1e-8F;
  setting.exploration.epsilon_end = 0.01F;
  setting.exploration.decay_steps = 1'000'000;
  const RulePreset plain = preset_of("for images: batches of 32 every 4 steps, 100,000 transitions", setting, 8, 16);
  setting.n_step = 3;
  setting.loss.double_q = setting.loss.dueling = true;
  setting.replay = ReplayKind::kPrioritised;
  setting.first_priority = FirstPriority::kActor;
  setting.max_gradient_norm = 40.0F;
  setting.exploration = {.kind = Exploration::kPerEnvironment, .epsilon_start = 0.4F, .exponent = 7.0F};
  RulePreset apex = preset_of("atari with Ape-X's parts", setting, 8, 16);
  apex.name = "apex-atari";
  return {plain, apex};
}

template <typename Other>
std::vector<RulePreset> presets_for(const Other& /*defaults*/) {
  return {};
}

}  // namespace

std::vector<RulePreset> atari_presets(const RuleSetting& defaults) {
  return std::visit([](const auto& setting) { return presets_for(setting); }, defaults);
}

}  // namespace prl
