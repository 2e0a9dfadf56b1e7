#include "algorithms/presets/zoo.hpp"

#include <algorithm>

namespace prl {
namespace {

// A row of the zoo's table. Defaults are Stable-Baselines3's. `steps` is its n_steps or train_freq: per environment.
struct PpoEntry {
  std::string_view name = {};
  bool normalise = false;
  int environments = 1;
  int steps = 2048;
  int minibatch = 64;
  int epochs = 10;
  float gamma = 0.99F;
  float lambda = 0.95F;
  float rate = 3e-4F;
  float clip = 0.2F;
  float entropy = 0.0F;
  float value = 0.5F;
  float norm = 0.5F;
  float log_std = 0.0F;
  bool anneal = false;  // anneals both the learning rate and the clip range
  bool wide = false;    // 256x256 ReLU
  bool gsde = false;
  int gsde_interval = 0;
  bool uniform = false;  // uniform instead of orthogonal initialisation
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): in the order of the table below
struct A2cEntry {
  std::string_view name = {};
  bool normalise = false;
  int environments = 1;
  int steps = 5;
  float gamma = 0.99F;
  float lambda = 1.0F;
  float rate = 7e-4F;
  float entropy = 0.0F;
  float value = 0.5F;
  float log_std = 0.0F;
  bool anneal = false;
  bool gsde = false;
  bool uniform = false;  // uniform instead of orthogonal initialisation
  int gsde_interval = 0;
};

struct DqnEntry {
  std::string_view name = {};
  int steps = 4;
  int updates = 1;  // gradient steps per round
  int width = 64;
  int batch = 32;
  int capacity = 1'000'000;
  int starts = 100;
  int target_steps = 10'000;
  int decay_steps = 100'000;  // exploration_fraction times the zoo's n_timesteps
  float epsilon = 0.05F;
  float gamma = 0.99F;
  float rate = 1e-4F;
};

// clang-format off
constexpr PpoEntry kPpo[] = {
    {.name = "CartPole", .environments = 8, .steps = 32, .minibatch = 256, .epochs = 20, .gamma = 0.98F, .lambda = 0.8F,
     .rate = 1e-3F, .anneal = true},
    {.name = "Pendulum", .environments = 4, .steps = 1024, .gamma = 0.9F, .rate = 1e-3F, .gsde = true,
     .gsde_interval = 4},
    {.name = "Acrobot", .normalise = true, .environments = 16, .steps = 256, .epochs = 4, .lambda = 0.94F},
    {.name = "MountainCar", .normalise = true, .environments = 16, .steps = 16, .epochs = 4, .lambda = 0.98F},
    {.name = "MountainCarContinuous", .normalise = true, .steps = 8, .minibatch = 256, .gamma = 0.9999F, .lambda = 0.9F,
     .rate = 7.77e-5F, .clip = 0.1F, .entropy = 0.00429F, .value = 0.19F, .norm = 5.0F, .log_std = -3.29F, .gsde = true,
     .uniform = true},
    {.name = "LunarLander", .environments = 16, .steps = 1024, .epochs = 4, .gamma = 0.999F, .lambda = 0.98F,
     .entropy = 0.01F},
    {.name = "LunarLanderContinuous", .environments = 16, .steps = 1024, .epochs = 4, .gamma = 0.999F, .lambda = 0.98F,
     .entropy = 0.01F},
    {.name = "BipedalWalker", .normalise = true, .environments = 32, .gamma = 0.999F, .clip = 0.18F},
    {.name = "HalfCheetah", .normalise = true, .steps = 512, .epochs = 20, .gamma = 0.98F, .lambda = 0.92F,
     .rate = 2.0633e-5F, .clip = 0.1F, .entropy = 0.000401762F, .value = 0.58096F, .norm = 0.8F, .log_std = -2.0F,
     .wide = true, .uniform = true},
    {.name = "Hopper", .normalise = true, .steps = 512, .minibatch = 32, .epochs = 5, .gamma = 0.999F, .lambda = 0.99F,
     .rate = 9.80828e-5F, .entropy = 0.00229519F, .value = 0.835671F, .norm = 0.7F, .log_std = -2.0F, .wide = true,
     .uniform = true},
    {.name = "Walker2d", .normalise = true, .steps = 512, .minibatch = 32, .epochs = 20, .rate = 5.05041e-5F,
     .clip = 0.1F, .entropy = 0.000585045F, .value = 0.871923F, .norm = 1.0F},
    {.name = "Ant", .normalise = true},
    {.name = "InvertedPendulum", .normalise = true, .steps = 32, .epochs = 5, .gamma = 0.999F, .lambda = 0.9F,
     .rate = 0.000222425F, .clip = 0.4F, .entropy = 1.37976e-7F, .value = 0.19816F, .norm = 0.3F},
};

constexpr A2cEntry kA2c[] = {
    {.name = "CartPole", .environments = 8},
    {.name = "Pendulum", .normalise = true, .environments = 8, .steps = 8, .gamma = 0.9F, .lambda = 0.9F, .value = 0.4F,
     .log_std = -2.0F, .anneal = true, .gsde = true, .uniform = true},
    {.name = "Acrobot", .normalise = true, .environments = 16},
    {.name = "MountainCar", .normalise = true, .environments = 16},
    {.name = "MountainCarContinuous", .normalise = true, .environments = 4, .steps = 100, .gsde = true,
     .uniform = true, .gsde_interval = 16},
    {.name = "LunarLander", .environments = 8, .gamma = 0.995F, .rate = 0.00083F, .entropy = 1e-5F, .anneal = true},
    {.name = "LunarLanderContinuous", .normalise = true, .environments = 4, .steps = 8, .lambda = 0.9F, .value = 0.4F,
     .log_std = -2.0F, .anneal = true, .gsde = true, .uniform = true},
    {.name = "BipedalWalker", .normalise = true, .environments = 16, .steps = 8, .lambda = 0.9F, .rate = 0.00096F,
     .value = 0.4F, .log_std = -2.0F, .anneal = true, .gsde = true, .uniform = true},
    {.name = "HalfCheetah", .normalise = true},
    {.name = "Hopper", .normalise = true},
    {.name = "Walker2d", .normalise = true},
    {.name = "Ant", .normalise = true},
};

constexpr DqnEntry kDqn[] = {
    {.name = "CartPole", .steps = 256, .updates = 128, .width = 256, .batch = 64, .capacity = 100'000, .starts = 1000,
     .target_steps = 10, .decay_steps = 8000, .epsilon = 0.04F, .rate = 2.3e-3F},
    {.name = "Acrobot", .updates = 4, .width = 256, .batch = 128, .capacity = 50'000, .starts = 0, .target_steps = 250,
     .decay_steps = 12'000, .epsilon = 0.1F, .rate = 6.3e-4F},
    {.name = "MountainCar", .steps = 16, .updates = 8, .width = 256, .batch = 128, .capacity = 10'000, .starts = 1000,
     .target_steps = 600, .decay_steps = 24'000, .epsilon = 0.07F, .gamma = 0.98F, .rate = 4e-3F},
    {.name = "LunarLander", .updates = 4, .width = 256, .batch = 128, .capacity = 50'000, .starts = 0,
     .target_steps = 250, .decay_steps = 12'000, .epsilon = 0.1F, .rate = 6.3e-4F},
};
// clang-format on

template <typename Entry>
void apply_on_policy(const Entry& entry, RulePreset& preset) {
  preset.environments = entry.environments;
  preset.steps_per_round = entry.environments * entry.steps;
  preset.network.hidden = {64, 64};
  preset.network.shared_trunk = false;
  preset.network.initial_log_std = entry.log_std;
  preset.network.normalise_observations = preset.network.normalise_rewards = entry.normalise;
  preset.network.sde = entry.gsde;
  preset.network.sde_interval = entry.gsde_interval;
  preset.network.uniform_initialisation = entry.uniform;
}

void apply(const PpoEntry& entry, RulePreset& preset) {
  apply_on_policy(entry, preset);
  if (entry.wide) {
    preset.network.hidden = {256, 256};
    preset.network.activation = Activation::kRelu;
  }
  PpoSetting& setting = preset.setting.emplace<PpoSetting>();
  setting.learning_rate = entry.rate;
  setting.anneal_learning_rate = setting.anneal_clip = entry.anneal;
  setting.gamma = entry.gamma;
  setting.gae_lambda = entry.lambda;
  setting.loss = {.clip = entry.clip, .value_coefficient = entry.value, .entropy_coefficient = entry.entropy};
  setting.epochs = entry.epochs;
  setting.minibatch = entry.minibatch;
  setting.max_gradient_norm = entry.norm;
}

void apply(const A2cEntry& entry, RulePreset& preset) {
  apply_on_policy(entry, preset);
  A2cSetting& setting = preset.setting.emplace<A2cSetting>();
  setting.learner.optimiser.learning_rate = entry.rate;
  setting.learner.optimiser.anneal_learning_rate = entry.anneal;
  // PyTorch adds its epsilon of 1e-5 to the square root, and ours is inside the root.
  setting.learner.optimiser.rmsprop.epsilon = 1e-10F;
  setting.learner.gamma = entry.gamma;
  setting.learner.loss = {.value_coefficient = entry.value, .entropy_coefficient = entry.entropy};
  setting.targets.lambda = entry.lambda;
}

void apply(const DqnEntry& entry, RulePreset& preset) {
  preset.environments = 1;
  preset.steps_per_round = entry.steps;
  preset.network.hidden = {entry.width, entry.width};
  preset.network.activation = Activation::kRelu;
  preset.network.uniform_initialisation = true;
  DqnSetting& setting = preset.setting.emplace<DqnSetting>();
  setting.learning_rate = entry.rate;
  setting.gamma = entry.gamma;
  setting.loss.double_q = false;
  setting.batch = entry.batch;
  setting.replay_capacity = entry.capacity;
  setting.learning_starts = entry.starts;
  setting.train_every = entry.steps / entry.updates;
  // Stable-Baselines3 counts environment steps, so its target network changes at most once a round. Ours counts updates.
  setting.target_interval = std::max(entry.target_steps, entry.steps) / setting.train_every;
  setting.adam.epsilon = 1e-8F;
  setting.exploration.decay_steps = entry.decay_steps;
  setting.exploration.epsilon_end = entry.epsilon;
}

}  // namespace

std::optional<RulePreset> zoo_preset(const RuleSetting& algorithm, std::string_view environment) {
  if (std::holds_alternative<PpoSetting>(algorithm)) return zoo_preset_from<PpoEntry>(kPpo, environment, apply);
  if (std::holds_alternative<A2cSetting>(algorithm)) return zoo_preset_from<A2cEntry>(kA2c, environment, apply);
  if (std::holds_alternative<DqnSetting>(algorithm)) return zoo_preset_from<DqnEntry>(kDqn, environment, apply);
  return std::nullopt;
}

}  // namespace prl
