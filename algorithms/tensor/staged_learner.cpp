#include "algorithms/tensor/staged_learner.hpp"

#include <utility>

#include "algorithms/dqn/resident_dqn.hpp"
#include "algorithms/normalisation/learner_wrappers.hpp"
#include "algorithms/sac/device_sac.hpp"
#include "algorithms/tensor/staged_rollouts.hpp"
#include "algorithms/tensor/torch_library.hpp"
#include "core/accounting/update_parts.hpp"

namespace prl {
namespace {

class StagedLearner final : public Learner {
 public:
  StagedLearner(const RuleSetting& setting, NetworkLayout layout, const LearnerPlan& plan, LearnerStorage storage)
      : layout_(std::move(layout)),
        storage_(std::move(storage)),
        name_of_rounds_(std::holds_alternative<PpoSetting>(setting) ? "round" : "rounds of all"),
        rollouts_(torch_library().make_staged_rollouts(layout_, plan)),
        learner_(make_tensor_learner(setting, layout_, plan, *rollouts_)) {
    learner_->copy_optimiser(optimiser_);
  }

  std::span<float> parameters() override { return storage_.parameters; }

  void ingest(const SegmentView& segment) override {
    if (std::exchange(host_has_state_, false)) {
      learner_->start(parameters());
      learner_->restore_optimiser(optimiser_);
    }
    rollouts_->stage(segment, parameters().data());
  }

  std::span<double> joint_statistics() override { return {}; }
  int updates_due() const override { return learner_->updates_due(); }

  // The device gets the whole round's updates at once, and works on them while the caller counts them.
  void compute_gradient(int update, int /*shard*/) override {
    const bool is_last = update + 1 == updates_due();
    if (update == 0 || is_last) end_merged_updates();
    if (update == 0) learner_->learn();
    if (!is_last) return;
    // The statistics behind the weights are the normalising wrapper's, which keeps them on the host.
    const std::size_t weights = layout_.parameter_count - layout_.buffers.size();
    learner_->copy_parameters(parameters().first(weights));
  }

  std::span<float> gradient(int /*shard*/) override { return storage_.gradients.front(); }
  void apply_gradient(ParameterRange /*range*/, std::span<const float> /*gradient*/, double /*square_sum*/) override {}
  void finish_update() override {}
  void finish_round() override {}
  Diagnostics diagnostics() const override { return learner_->diagnostics(); }

  // The caller may save the state or overwrite it, so the next round starts from the host's copy.
  void add_state(RunState& state) override {
    if (!std::exchange(host_has_state_, true)) learner_->copy_optimiser(optimiser_);
    state.add_value("rounds finished", optimiser_.rounds);
    state.add_value(name_of_rounds_, optimiser_.rounds);
    if (optimiser_.first_moment.empty()) {
      state.add_averages("mean square", optimiser_.second_moment);
      return;
    }
    state.add_averages("first moment", optimiser_.first_moment);
    state.add_averages("second moment", optimiser_.second_moment);
    state.add_value("updates", optimiser_.updates);
  }

 private:
  NetworkLayout layout_;
  LearnerStorage storage_;
  const char* name_of_rounds_;  // in the checkpoints of the CPU's learner
  std::unique_ptr<StagedRollouts> rollouts_;
  std::unique_ptr<TensorLearner> learner_;
  TensorOptimiserState optimiser_;
  bool host_has_state_ = true;  // the host's parameters and optimiser_ may differ from the device's, and count
};

}  // namespace

std::string_view why_not_staged(const RuleSetting& setting, const NetworkSpec& network) {
  if (std::holds_alternative<SacSetting>(setting)) return "";
  const bool is_dqn = std::holds_alternative<DqnSetting>(setting);
  if (const std::string_view reason = why_not_on_tensors(setting); !reason.empty() && !is_dqn) return reason;
  if (network.module != nullptr) return "the network is a module in an interpreter of its own";
  if (network.recurrent) return "the learner on tensors has no LSTM";
  if (network.sde) return "the learner on tensors has no state-dependent exploration";
  if (network.masked) return "the learner on tensors has no action masks";
  if (network.action_kind == ActionKind::kMultiDiscrete) return "the learner on tensors has no MultiDiscrete actions";
  if (network.reset_steps && !is_dqn) return "the environment spends steps on resets, so its rollouts differ in length";
  return "";
}

std::unique_ptr<Learner> make_staged_learner(const RuleSetting& setting, const NetworkLayout& layout,
                                             const LearnerPlan& plan, LearnerStorage storage) {
  std::unique_ptr<Learner> learner;
  if (const auto* const sac = std::get_if<SacSetting>(&setting)) {
    learner = make_resident_sac(layout, *sac, plan, std::move(storage));
  } else if (const auto* const dqn = std::get_if<DqnSetting>(&setting)) {
    learner = make_resident_dqn(layout, *dqn, plan, std::move(storage));
  } else {
    learner = std::make_unique<StagedLearner>(setting, layout, plan, std::move(storage));
  }
  return with_wrappers(std::move(learner), setting, layout, plan, nullptr);
}

}  // namespace prl
