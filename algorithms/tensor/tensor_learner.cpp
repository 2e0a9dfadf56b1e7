#include "algorithms/tensor/tensor_learner.hpp"

#include <stdexcept>
#include <string>

#include "algorithms/descriptor.hpp"
#include "algorithms/tensor/torch_library.hpp"

namespace prl {

TorchGpu ask_torch_for_gpu() {
  try {
    return torch_library().describe_gpu();
  } catch (const std::runtime_error& error) {
    return {.reason = error.what()};
  }
}

bool torch_has_gpu() { return ask_torch_for_gpu().reason.empty(); }

std::string_view why_not_on_tensors(const RuleSetting& setting) {
  return descriptor_of(setting).capabilities.why_not_on_tensors;
}

std::unique_ptr<TensorLearner> make_tensor_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                                   const LearnerPlan& plan, ResidentRollouts& rollouts) {
  if (const std::string_view reason = why_not_on_tensors(setting); !reason.empty()) {
    throw std::invalid_argument(std::string(reason));
  }
  return torch_library().make_tensor_learner(setting, layout, plan, rollouts);
}

}  // namespace prl
