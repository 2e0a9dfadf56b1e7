// Preset `cleanrl`: the defaults of CleanRL's ppo.py, ppo_continuous_action.py and dqn.py.
//
// Source: Huang et al., "CleanRL: high-quality single-file implementations of deep reinforcement learning algorithms" (JMLR
// 23, 2022), and those scripts. Deviations: truncated episodes are bootstrapped, which its PPO does not do; normalisation
// statistics change once a round; DQN's layers are initialised orthogonally.
#pragma once

#include <optional>

#include "algorithms/registry.hpp"

namespace prl {

// The algorithm's CleanRL preset, or nothing if the algorithm is neither PPO nor DQN.
std::optional<RulePreset> cleanrl_preset(const RuleSetting& algorithm, ActionKind actions);

}  // namespace prl
