// Named DQN settings.
//
//   tuned         what DQN can do on CartPole-v1: double, squared loss, an update every second step. Chosen by a small
//                 sweep over loss, steps a transition, target interval, batch, width and exploration with other seeds
//                 than the reports'.
//   apex          the parts of Horgan et al., "Distributed prioritized experience replay" (ICLR 2018), appendix C:
//                 prioritised replay (alpha 0.6, beta 0.4) with first priorities by the actors, double, dueling, 3
//                 steps, an epsilon of each environment from 0.4 to 0.4^8. Sizes and rates are chosen for CartPole-v1.
//   d1            document D1's listing: 64 relu units, squared loss, Adam 1e-3, greedy, no target network, batches of
//                 8,000 transitions, each used once. Its two crashes are repaired: the unpacking, and gamma, for which we
//                 assume 0.99. Its initial weights are PyTorch's default: --uniform-initialisation true. Its 8 agents are
//                 --collect processes --workers 8 --envs 8 --schedule free-running, and with --queue-depth 1 their queues
//                 hold its 8,000 transitions. They never see new weights: --publish-weights false.
//   d1-repaired   the same network and optimiser with what DQN needs: exploration, a target network, a replay. Its agents'
//                 queues are --steps-per-round 1000 --queue-depth 8: 8 segments of 125 steps.
#pragma once

#include <string_view>
#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

// The presets for an environment, in the order in which they are listed.
std::vector<RulePreset> dqn_presets(std::string_view environment);

}  // namespace prl
