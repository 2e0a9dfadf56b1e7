// A2C and V-trace on tensors: the equations of algorithms/actor_critic/actor_critic.hpp and actor_critic_loss.hpp, derived by autograd.
// One update a round, on all of its rows.
#pragma once

#include "algorithms/actor_critic/actor_critic_setting.hpp"
#include "algorithms/tensor/tensor_rule.hpp"

namespace prl {

class TensorActorCritic final : public TensorRule {
 public:
  TensorActorCritic(const NetworkLayout& layout, const ActorCriticSetting& setting, const ActorCriticTargets& targets,
                    const LearnerPlan& plan, ResidentRollouts& rollouts);

  int updates_due() const override { return 1; }
  Diagnostics diagnostics() const override;

 protected:
  void learn_segment() override;

 private:
  // Writes advantages_ and returns_ from the learner's own `values` and `log_probs`.
  void correct_off_policy(const VtraceTargets& targets, const torch::Tensor& values, const torch::Tensor& log_probs);
  // V(s_{t+1}) of the learner's parameters where the recursion is cut, 0 elsewhere. [T N]
  torch::Tensor bootstrap_values() const;

  ActorCriticSetting setting_;
  ActorCriticTargets targets_;
  torch::Tensor advantages_;
  torch::Tensor returns_;
  // The last update's values and the terms of its loss, without their graph.
  torch::Tensor values_;
  torch::Tensor policy_loss_;
  torch::Tensor value_loss_;
  torch::Tensor entropy_;
};

}  // namespace prl
