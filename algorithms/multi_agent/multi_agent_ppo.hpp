// PPO for the agents of a world, which share one policy and one value network.
//
//   IPPO    pi(a_i | o_i),  V(o_i)
//   MAPPO   pi(a_i | o_i),  V(o_i, o_{i+1}, ..., o_{i-1})
//
// Every agent's steps are a trajectory with its own rewards and ends, from which PPO learns (algorithms/ppo/ppo.hpp). Steps
// at which an agent is not in the world are left out. A minibatch counts agents' steps.
//
// Sources: de Witt et al., "Is independent learning all you need in the StarCraft multi-agent challenge?" (2020); Yu et al.,
// "The surprising effectiveness of PPO in cooperative multi-agent games" (NeurIPS 2022). Deviations: the centralised input is
// all observations with the agent's own first, in which agents that have left are zeros; rewards are normalised in place
// of value targets; the learner computes values, with its own parameters.
#pragma once

#include <memory>

#include "algorithms/ppo/ppo_setting.hpp"
#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

// Makes the learner, with normalisation if the layout asks for it. For a single-agent environment it is plain PPO.
std::unique_ptr<Learner> make_multi_agent_ppo(const NetworkLayout& layout, const PpoSetting& setting,
                                              const LearnerPlan& plan, LearnerStorage storage);

}  // namespace prl
