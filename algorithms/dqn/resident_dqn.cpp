#include "algorithms/dqn/resident_dqn.hpp"

#include <utility>

#include "algorithms/dqn/dqn.hpp"
#include "algorithms/tensor/adam_state.hpp"
#include "algorithms/tensor/torch_library.hpp"
#include "core/accounting/update_parts.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

class ResidentDqnLearner final : public DqnLearner {
 public:
  ResidentDqnLearner(const NetworkLayout& layout, const DqnSetting& setting, const LearnerPlan& plan,
                     LearnerStorage storage)
      : DqnLearner(layout, setting, plan, std::move(storage)),
        rows_(setting.batch),
        first_statistic_(layout.buffers.offset),
        normaliser_(layout, rows_),
        next_for_target_(layout, rows_),
        next_for_online_(layout, rows_),
        device_(torch_library().make_tensor_dqn(layout, setting)) {}

  void compute_gradient(int update, int shard) override {
    if (update == 0) device_->clear_loss();
    const Batch batch = next_batch(shard);
    loaded_device().update(normalised(batch), learning_rate());
    if (priorities(shard) != nullptr) device_->copy_errors(batch.errors);
    if (update + 1 < updates_due()) return;
    end_merged_updates();
    device_->copy_parameters(parameters());
  }

  void apply_gradient(ParameterRange /*range*/, std::span<const float> /*gradient*/, double /*square_sum*/) override {}

  Diagnostics diagnostics() const override {
    if (updates_due() == 0) return {};
    return {.value_loss = static_cast<double>(device_->loss_sum()) / updates_due()};
  }

  // The caller may save the state or overwrite it, so the next update starts from the host's copy.
  void add_state(RunState& state) override {
    if (!std::exchange(host_has_state_, true)) {
      TensorOptimiserState fetched;
      device_->copy_state(target(), fetched);
      restore_moments(fetched, optimiser());
    }
    DqnLearner::add_state(state);
  }

 protected:
  void compute_errors(int /*shard*/, const Batch& batch) override {
    loaded_device().compute_errors(normalised(batch));
    device_->copy_errors(batch.errors);
  }

  // The host normalises the batches, so it keeps the target network's statistics.
  void update_target() override {
    loaded_device().move_target(target_weight());
    update_target_from(first_statistic_);
  }

 private:
  TensorDqn& loaded_device() {
    if (std::exchange(host_has_state_, false)) device_->load(parameters(), target(), state_of(optimiser()));
    return *device_;
  }

  DqnBatch normalised(const Batch& batch) {
    const TransitionColumns& columns = *batch.transitions;
    return {.observations = normaliser_.apply(parameters().data(), columns.observations.data(), rows_),
            .next_for_target = next_for_target_.apply(target().data(), columns.next_observations.data(), rows_),
            .next_for_online = next_for_online_.apply(parameters().data(), columns.next_observations.data(), rows_),
            .actions = columns.actions.data(),
            .rewards = columns.rewards.data(),
            .discounts = columns.discounts.data(),
            .importance_weights = batch.importance_weights};
  }

  int rows_;
  std::size_t first_statistic_;
  ObservationNormaliser normaliser_;
  ObservationNormaliser next_for_target_;
  ObservationNormaliser next_for_online_;
  std::unique_ptr<TensorDqn> device_;
  bool host_has_state_ = true;  // the host's weights, target and moments may differ from the device's, and count
};

}  // namespace

std::unique_ptr<Learner> make_resident_dqn(const NetworkLayout& layout, const DqnSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage) {
  return std::make_unique<ResidentDqnLearner>(layout, setting, plan, std::move(storage));
}

}  // namespace prl
