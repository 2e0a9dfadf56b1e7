// SAC's hyperparameters. Defaults are Stable-Baselines3's.
#pragma once

#include <vector>

#include "algorithms/setting_field.hpp"

namespace prl {

struct SacSetting {
  float learning_rate = 3e-4F;
  float gamma = 0.99F;
  float tau = 0.005F;
  int batch = 256;
  int replay_capacity = 1'000'000;
  int learning_starts = 100;
  float updates_per_step = 1.0F;
  float temperature = 1.0F;  // at the start
  bool learn_temperature = true;
  float target_entropy = -1.0F;       // per action dimension
  bool anneal_learning_rate = false;  // linearly to 0 over total_rounds
};

std::vector<SettingField> fields_of(SacSetting& setting);
Descriptor describe(const SacSetting& setting);

}  // namespace prl
