#include "algorithms/tensor/gpu_learner_factory.hpp"

#include <utility>

#include "algorithms/descriptor.hpp"
#include "algorithms/dqn/dqn.hpp"
#include "algorithms/normalisation/learner_wrappers.hpp"
#include "algorithms/sac/sac.hpp"
#include "algorithms/tensor/torch_library.hpp"
#include "core/accounting/time_account.hpp"
#include "core/accounting/update_parts.hpp"

namespace prl {
namespace {

// The host launches updates in far less time than it then waits for them.
void count_wait_as_gradients() {
  end_merged_updates();
  switch_to(TimePart::kGradients);
}

}  // namespace

std::string_view why_no_gpu_learner(const RuleSetting& setting, const NetworkSpec& network) {
  const std::string_view reason = descriptor_of(setting).capabilities.why_not_on_tensors;
  if (!reason.empty()) return reason;
  if (network.module != nullptr) return "the network is a module in an interpreter of its own";
  if (network.recurrent) return "the learner on tensors has no LSTM";
  if (network.masked) return "the learner on tensors has no action masks";
  if (network.action_kind == ActionKind::kMultiDiscrete) return "the learner on tensors has no MultiDiscrete actions";
  const bool has_replay = descriptor_of(setting).capabilities.takes_single_rollouts;
  if (network.reset_steps && !has_replay) {
    return "the environment spends steps on resets, so its rollouts differ in length";
  }
  return "";
}

std::unique_ptr<Learner> make_gpu_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                          const LearnerPlan& plan, LearnerStorage storage,
                                          const GpuKernelsOfLearner& kernels) {
  GpuLearnerParts parts{.layout = layout,
                        .plan = plan,
                        .storage = std::move(storage),
                        .kernels = kernels,
                        .before_waiting = count_wait_as_gradients};
  if (const auto* const sac = std::get_if<SacSetting>(&setting)) {
    parts.on_host = std::make_shared<SacLearner>(layout, *sac, plan, parts.storage);
  } else if (const auto* const dqn = std::get_if<DqnSetting>(&setting)) {
    parts.on_host = std::make_shared<DqnLearner>(layout, *dqn, plan, parts.storage);
  }
  std::unique_ptr<Learner> learner = torch_library().make_gpu_learner(setting, parts);
  // Statistics are kept where the rollouts arrive.
  if (kernels.rollouts != nullptr) return learner;
  return with_wrappers(std::move(learner), setting, layout, plan, nullptr);
}

}  // namespace prl
