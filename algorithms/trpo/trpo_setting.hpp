// TRPO's hyperparameters. Defaults are sb3-contrib's.
#pragma once

#include <vector>

#include "algorithms/setting_field.hpp"

namespace prl {

struct TrpoSetting {
  float learning_rate = 1e-3F;  // only the value network has one
  float gamma = 0.99F;
  float gae_lambda = 0.95F;
  float target_kl = 0.01F;
  int cg_steps = 15;
  float cg_damping = 0.1F;
  int line_search_steps = 10;
  float line_search_shrink = 0.8F;
  int epochs = 10;  // epochs of the value network
  int minibatch = 128;
  bool normalise_advantages = true;
  bool anneal_learning_rate = false;  // linearly to 0 over total_rounds
};

std::vector<SettingField> fields_of(TrpoSetting& setting);
Descriptor describe(const TrpoSetting& setting);

}  // namespace prl
