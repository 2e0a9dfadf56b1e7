// Named settings of SAC.
//
//   zoo   RL Baselines3 Zoo, hyperparams/sac.yml at commit 22e3ff2, over Stable-Baselines3's defaults. The entries for
//         LunarLanderContinuous and BipedalWalker deviate as sac_presets.cpp says.
//   fast  a good policy in the fewest seconds: small networks and batches, and a high learning rate. Chosen on Pendulum-v1
//         and InvertedPendulum-v5 with seeds from 101 up.
#pragma once

#include <string_view>
#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

std::vector<RulePreset> sac_presets(std::string_view environment, ActionKind actions);

}  // namespace prl
