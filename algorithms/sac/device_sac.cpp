#include "algorithms/sac/device_sac.hpp"

#include <utility>
#include <vector>

#include "algorithms/sac/sac.hpp"
#include "algorithms/tensor/torch_library.hpp"

namespace prl {
namespace {

class AutogradSacLearner final : public Learner {
 public:
  AutogradSacLearner(const NetworkLayout& layout, const SacSetting& setting, const LearnerPlan& plan,
                     LearnerStorage storage)
      : host_(std::make_shared<SacLearner>(layout, setting, plan, storage)) {
    GpuLearnerParts parts{.layout = layout, .plan = plan, .storage = std::move(storage), .on_host = host_};
    for (int shard = 0; shard < plan.shards.count; ++shard) {
      parts.only_gradient_of = shard;
      shards_.push_back(torch_library().make_gpu_learner(setting, parts));
    }
  }

  void compute_gradient(int update, int shard) override {
    shards_[static_cast<std::size_t>(shard)]->compute_gradient(update, shard);
  }

  Diagnostics diagnostics() const override {
    if (updates_due() == 0) return {};
    double rows = 0.0;
    double policy_loss = 0.0;
    double value_loss = 0.0;
    double entropy = 0.0;
    for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
      const Diagnostics own = shards_[shard]->diagnostics();
      const double own_rows = host_->rows_of(static_cast<int>(shard));
      rows += own_rows;
      policy_loss += own_rows * own.policy_loss.value_or(0.0);
      value_loss += own_rows * own.value_loss.value_or(0.0);
      entropy += own_rows * own.entropy.value_or(0.0);
    }
    return {.policy_loss = policy_loss / rows,
            .value_loss = value_loss / rows,
            .entropy = entropy / rows,
            .temperature = host_->diagnostics().temperature};
  }

  std::span<float> parameters() override { return host_->parameters(); }
  void ingest(const SegmentView& segment) override { host_->ingest(segment); }
  std::span<double> joint_statistics() override { return {}; }
  int updates_due() const override { return host_->updates_due(); }
  std::span<float> gradient(int shard) override { return host_->gradient(shard); }
  void apply_gradient(ParameterRange range, std::span<const float> gradient, double square_sum) override {
    host_->apply_gradient(range, gradient, square_sum);
  }
  void finish_update() override { host_->finish_update(); }
  void finish_round() override { host_->finish_round(); }
  void pass_to_round(long finished) override { host_->pass_to_round(finished); }
  void add_state(RunState& state) override { host_->add_state(state); }
  std::optional<ReplayCounts> replay_counts() const override { return host_->replay_counts(); }

 private:
  std::shared_ptr<SacLearner> host_;
  std::vector<std::unique_ptr<Learner>> shards_;
};

}  // namespace

std::unique_ptr<Learner> make_autograd_sac(const NetworkLayout& layout, const SacSetting& setting,
                                           const LearnerPlan& plan, LearnerStorage storage) {
  return std::make_unique<AutogradSacLearner>(layout, setting, plan, std::move(storage));
}

}  // namespace prl
