#include "algorithms/tensor/tensor_learner.hpp"

#include <stdexcept>
#include <string>
#include <variant>

#include "algorithms/tensor/torch_library.hpp"

namespace prl {

bool torch_has_gpu() { return torch_library().has_gpu(); }

std::string_view why_not_on_tensors(const RuleSetting& setting) {
  if (const auto* ppo = std::get_if<PpoSetting>(&setting); ppo != nullptr && ppo->anneal_clip) {
    return "its clip range is constant: omit --anneal-clip";
  }
  const bool known = std::holds_alternative<PpoSetting>(setting) || std::holds_alternative<A2cSetting>(setting) ||
                     std::holds_alternative<VtraceSetting>(setting);
  return known ? "" : "only ppo, a2c and vtrace learn where the rollouts lie";
}

std::unique_ptr<TensorLearner> make_tensor_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                                   const LearnerPlan& plan, ResidentRollouts& rollouts) {
  if (const std::string_view reason = why_not_on_tensors(setting); !reason.empty()) {
    throw std::invalid_argument(std::string(reason));
  }
  return torch_library().make_tensor_learner(setting, layout, plan, rollouts);
}

}  // namespace prl
