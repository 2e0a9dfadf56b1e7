// PPO on tensors: the equations of algorithms/ppo/ppo.hpp and ppo_loss.hpp, derived by autograd.
//
// Minibatches are those of the processor's learner, drawn on the host (algorithms/ppo/minibatch_plan.hpp): four bytes a row and
// epoch cross to the device.
#pragma once

#include <vector>

#include "algorithms/ppo/minibatch_plan.hpp"
#include "algorithms/ppo/ppo_setting.hpp"
#include "algorithms/tensor/tensor_rule.hpp"

namespace prl {

class TensorPpo final : public TensorRule {
 public:
  TensorPpo(const NetworkLayout& layout, const PpoSetting& setting, const LearnerPlan& plan,
            ResidentRollouts& rollouts);

  int updates_due() const override { return plan_.updates(); }
  Diagnostics diagnostics() const override;

 protected:
  void learn_segment() override;

 private:
  // The round's rows in the order in which minibatches take them, epoch after epoch.
  torch::Tensor shuffled_rows();
  // Also adds the minibatch's terms to term_sums_.
  torch::Tensor loss_of(const torch::Tensor& rows);

  PpoSetting setting_;
  MinibatchPlan plan_;
  std::uint64_t seed_;
  std::vector<int> order_;
  torch::Tensor advantages_;
  torch::Tensor returns_;
  torch::Tensor term_sums_;  // of the round's updates: surrogate, value error, entropy, KL divergence, clipped share
};

}  // namespace prl
