#include "algorithms/sac/sac_presets.hpp"

#include <array>

#include "algorithms/presets/zoo.hpp"

namespace prl {
namespace {

struct SacEntry {
  std::string_view name = {};
  SacSetting setting = {};
  int steps = 1;  // steps per round
  std::array<int, 2> widths = {256, 256};
  bool gsde = false;
  float log_std = -3.0F;  // gSDE's initial log standard deviation
};

// clang-format off
constexpr std::array kZoo = {
    SacEntry{.name = "Pendulum", .setting = {.learning_rate = 1e-3F}},
    SacEntry{.name = "MountainCarContinuous",
             .setting = {.gamma = 0.9999F, .tau = 0.01F, .batch = 512, .replay_capacity = 50'000, .learning_starts = 0,
                         .temperature = 0.1F, .learn_temperature = false},
             .steps = 32, .widths = {64, 64}, .gsde = true, .log_std = -3.67F},
    // Deviation: the zoo anneals this learning rate, as --anneal-learning-rate true does.
    SacEntry{.name = "LunarLanderContinuous", .setting = {.learning_rate = 7.3e-4F, .tau = 0.01F, .learning_starts = 10'000},
             .widths = {400, 300}},
    // Deviation: the zoo bounds the deviations of gSDE by expln.
    SacEntry{.name = "BipedalWalker",
             .setting = {.learning_rate = 7.3e-4F, .gamma = 0.98F, .tau = 0.02F, .replay_capacity = 300'000,
                         .learning_starts = 10'000},
             .steps = 64, .widths = {400, 300}, .gsde = true},
    SacEntry{.name = "HalfCheetah", .setting = {.learning_starts = 10'000}},
    SacEntry{.name = "Hopper", .setting = {.learning_starts = 10'000}},
    SacEntry{.name = "Walker2d", .setting = {.learning_starts = 10'000}},
    SacEntry{.name = "Ant", .setting = {.learning_starts = 10'000}},
};
// clang-format on

void apply(const SacEntry& entry, RulePreset& preset) {
  preset.setting = entry.setting;
  preset.environments = 1;
  preset.steps_per_round = entry.steps;
  preset.network.hidden = {entry.widths[0], entry.widths[1]};
  preset.network.shared_trunk = false;
  preset.network.activation = Activation::kRelu;
  preset.network.uniform_initialisation = true;
  preset.network.sde = entry.gsde;
  preset.network.initial_log_std = entry.log_std;
}

}  // namespace

std::vector<RulePreset> sac_presets(std::string_view environment, ActionKind /*actions*/) {
  RulePreset fast;
  fast.name = "fast";
  fast.description = "a good policy in few seconds: 64x64, batches of 64, 8 environments";
  apply({.setting = {.learning_rate = 3e-3F,
                     .gamma = 0.98F,
                     .tau = 0.02F,
                     .batch = 64,
                     .learning_starts = 512,
                     .temperature = 0.2F},
         .steps = 32,
         .widths = {64, 64}},
        fast);
  fast.environments = 8;
  fast.network.initial_log_std = 0.0F;
  return {zoo_preset_from<SacEntry>(kZoo, environment, apply), fast};
}

}  // namespace prl
