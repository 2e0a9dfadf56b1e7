// Named PPO settings. A preset fixes the network and the rule for every collection mode alike; single values can be
// overridden on the command line.
//
//   d4     Document D4 gives a shared trunk of width 256, an initial log std of 0, lr 3e-4, lambda 0.95, gamma 0.99, clip
//          0.2 and 2048 steps a round. We assume two tanh layers, a linear value head, and Stable-Baselines3's defaults:
//          epochs 10, minibatch 64, entropy coefficient 0, value coefficient 0.5, gradient norm 0.5, no annealing.
//          The document's value head is a Sequential whose layers it omits, so d4-faithful has a hidden layer there.
//   sb3    as d4 with two separate 256x256 tanh networks: Stable-Baselines3's defaults, whose own networks are 64x64.
//   tuned  what PPO can do on the environment at hand: two separate 64x64 networks, lr 1e-3 annealed to 0; on Pendulum-v1
//          gamma 0.95 and an initial standard deviation of 2, the torque's range; on Acrobot-v1 lambda 0.94 as RL
//          Baselines3 Zoo has it, and minibatch 128. Chosen by small sweeps over gamma, lambda, minibatch and initial
//          standard deviation with other seeds than the reports'. The two MountainCars are not solved: PPO without
//          normalised observations, state-dependent exploration or shaped rewards hardly ever meets the goal there.
//          algorithms/presets/ has published settings that normalise.
//   fast   a good policy in the fewest seconds: two separate 64x64 relu networks, rounds of 4096 steps, 2 epochs of
//          minibatches of 256, lr 4e-3 annealed to 0. Found by a search on Pendulum-v1 and CartPole-v1.
#pragma once

#include <string_view>
#include <vector>

#include "algorithms/registry.hpp"

namespace prl {

// The presets for an environment, in the order in which they are listed.
std::vector<RulePreset> ppo_presets(std::string_view environment);

}  // namespace prl
