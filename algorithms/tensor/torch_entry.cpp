// The symbol by which learners reach this library (algorithms/tensor/torch_library.hpp).
#include <torch/torch.h>

#include <variant>

#include "algorithms/networks/autograd_network.hpp"
#include "algorithms/tensor/network_device.hpp"
#include "algorithms/tensor/tensor_actor_critic.hpp"
#include "algorithms/tensor/tensor_ppo.hpp"
#include "algorithms/tensor/torch_library.hpp"

namespace prl {
namespace {

std::unique_ptr<DifferentiableNetwork> make_autograd(const NetworkLayout& layout) {
  return std::make_unique<AutogradNetwork>(layout);
}

bool has_gpu() { return describe_torch_gpu().reason.empty(); }

using Made = std::unique_ptr<TensorLearner>;

struct Maker {
  const NetworkLayout& layout;
  const LearnerPlan& plan;
  ResidentRollouts& rollouts;

  Made operator()(const PpoSetting& setting) const {
    return std::make_unique<TensorPpo>(layout, setting, plan, rollouts);
  }
  Made operator()(const A2cSetting& setting) const {
    return std::make_unique<TensorActorCritic>(layout, setting.learner, setting.targets, plan, rollouts);
  }
  Made operator()(const VtraceSetting& setting) const {
    return std::make_unique<TensorActorCritic>(layout, setting.learner, setting.targets, plan, rollouts);
  }
  template <typename Other>
  Made operator()(const Other& /*setting*/) const {
    throw std::invalid_argument("this algorithm has no learner on tensors");
  }
};

Made make_learner_on_tensors(const RuleSetting& setting, const NetworkLayout& layout, const LearnerPlan& plan,
                             ResidentRollouts& rollouts) {
  use_this_thread_alone();
  return in_one_line([&] { return std::visit(Maker{layout, plan, rollouts}, setting); });
}

}  // namespace
}  // namespace prl

extern "C" const prl::TorchLibrary* prl_torch_library() {
  static const prl::TorchLibrary library{
      prl::make_autograd,        prl::has_gpu,           prl::make_learner_on_tensors, prl::describe_torch_gpu,
      prl::make_staged_rollouts, prl::set_copy_listener, prl::make_autograd_mlp,       prl::make_tensor_sac,
      prl::make_tensor_dqn};
  return &library;
}
