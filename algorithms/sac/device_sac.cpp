#include "algorithms/sac/device_sac.hpp"

#include <utility>
#include <vector>

#include "algorithms/sac/sac.hpp"
#include "algorithms/tensor/adam_state.hpp"
#include "algorithms/tensor/torch_library.hpp"
#include "core/accounting/update_parts.hpp"
#include "core/policies/observation_normaliser.hpp"

namespace prl {
namespace {

// One shard's batch on the host, and its losses on the device.
struct DeviceShard {
  DeviceShard(const NetworkLayout& layout, const SacSetting& setting, int rows)
      : slots(area(rows, 1)),
        batch(layout.spec, rows),
        noise(area(rows, layout.spec.head_size)),
        next_noise(noise.size()),
        normaliser(layout, rows),
        next_normaliser(layout, rows),
        device(torch_library().make_tensor_sac(layout, setting, rows)) {}

  std::vector<int> slots;
  TransitionColumns batch;
  std::vector<float> noise;
  std::vector<float> next_noise;
  ObservationNormaliser normaliser;
  ObservationNormaliser next_normaliser;
  std::unique_ptr<TensorSac> device;
};

class AutogradSacLearner : public Learner {
 public:
  AutogradSacLearner(const NetworkLayout& layout, const SacSetting& setting, const LearnerPlan& plan,
                     LearnerStorage storage)
      : host_(layout, setting, plan, std::move(storage)), batch_(setting.batch) {
    for (int shard = 0; shard < plan.shards.count; ++shard) shards_.emplace_back(layout, setting, host_.rows_of(shard));
  }

  void ingest(const SegmentView& segment) final {
    host_.ingest(segment);
    for (const DeviceShard& shard : shards_) shard.device->clear_sums();
  }

  void compute_gradient(int /*update*/, int shard) override {
    device(shard).load(parameters(), host_.target_parameters());
    compute_on_device(shard);
    device(shard).copy_gradient(gradient(shard));
  }

  void apply_gradient(ParameterRange range, std::span<const float> gradient, double square_sum) override {
    host_.apply_gradient(range, gradient, square_sum);
  }
  void finish_update() override { host_.finish_update(); }
  void add_state(RunState& state) override { host_.add_state(state); }

  std::span<float> parameters() final { return host_.parameters(); }
  std::span<double> joint_statistics() final { return {}; }
  int updates_due() const final { return host_.updates_due(); }
  std::span<float> gradient(int shard) final { return host_.gradient(shard); }
  void finish_round() final { host_.finish_round(); }
  void pass_to_round(long finished) final { host_.pass_to_round(finished); }
  std::optional<ReplayCounts> replay_counts() const final { return host_.replay_counts(); }

  Diagnostics diagnostics() const final {
    if (updates_due() == 0) return {};
    SacSums all;
    double batches = 0.0;
    for (const DeviceShard& shard : shards_) {
      const SacSums own = shard.device->sums();
      all.policy_loss += own.policy_loss;
      all.critic_loss += own.critic_loss;
      all.entropy += own.entropy;
      batches += static_cast<double>(shard.slots.size()) / batch_ * updates_due();
    }
    return {.policy_loss = all.policy_loss / batches,
            .value_loss = all.critic_loss / batches,
            .entropy = all.entropy / batches,
            .temperature = host_.diagnostics().temperature};
  }

 protected:
  SacLearner& host() { return host_; }
  TensorSac& device(int shard) { return *shards_[static_cast<std::size_t>(shard)].device; }

  // Draws the shard's next batch, and leaves its gradient on the device.
  void compute_on_device(int shard) {
    DeviceShard& own = shards_[static_cast<std::size_t>(shard)];
    host_.draw_batch(shard, own.slots, own.batch);
    host_.draw_noise(shard, 0, own.noise);
    host_.draw_noise(shard, 1, own.next_noise);
    const float* const theta = parameters().data();
    const int rows = host_.rows_of(shard);
    own.device->compute_gradient(
        {.observations = own.normaliser.apply(theta, own.batch.observations.data(), rows),
         .next_observations = own.next_normaliser.apply(theta, own.batch.next_observations.data(), rows),
         .actions = own.batch.actions.data(),
         .noise = own.noise.data(),
         .next_noise = own.next_noise.data(),
         .rewards = own.batch.rewards.data(),
         .discounts = own.batch.discounts.data()});
  }

 private:
  SacLearner host_;
  int batch_;
  std::vector<DeviceShard> shards_;
};

class ResidentSacLearner final : public AutogradSacLearner {
 public:
  using AutogradSacLearner::AutogradSacLearner;

  void compute_gradient(int update, int /*shard*/) override {
    if (std::exchange(host_has_state_, false)) send_state();
    compute_on_device(0);
    device(0).step(host().learning_rate());
    if (update + 1 < updates_due()) return;
    end_merged_updates();
    // The device's statistics of normalisation are stale, but their wrapper writes the new ones in this same update.
    device(0).copy_parameters(parameters());
  }

  void apply_gradient(ParameterRange /*range*/, std::span<const float> /*gradient*/, double /*square_sum*/) override {}
  // The host's count of updates chooses the next batch.
  void finish_update() override { host().optimiser().finish_update(); }

  // The caller may save the state or overwrite it, so the next update starts from the host's copy.
  void add_state(RunState& state) override {
    if (!std::exchange(host_has_state_, true)) fetch_state();
    host().add_state(state);
  }

 private:
  void send_state() {
    device(0).load(parameters(), host().target_parameters());
    device(0).restore_optimiser(state_of(host().optimiser()));
  }

  void fetch_state() {
    TensorOptimiserState state;
    device(0).copy_state(host().target_parameters(), state);
    restore_moments(state, host().optimiser());
  }

  bool host_has_state_ = true;  // the host's parameters, targets and moments may differ from the device's, and count
};

}  // namespace

std::unique_ptr<Learner> make_resident_sac(const NetworkLayout& layout, const SacSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage) {
  return std::make_unique<ResidentSacLearner>(layout, setting, plan, std::move(storage));
}

std::unique_ptr<Learner> make_autograd_sac(const NetworkLayout& layout, const SacSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage) {
  return std::make_unique<AutogradSacLearner>(layout, setting, plan, std::move(storage));
}

}  // namespace prl
