// A2C and V-trace on a GPU: the equations of algorithms/actor_critic/actor_critic.hpp and actor_critic_loss.hpp, derived
// by autograd. A round is one update on all of its rows, and one graph.
#include <torch/torch.h>

#include <utility>
#include <variant>

#include "algorithms/tensor/gpu_rollout_learner.hpp"
#include "algorithms/tensor/tensor_policy.hpp"

namespace prl {
namespace {

class GpuActorCritic final : public GpuRolloutLearner {
 public:
  GpuActorCritic(const ActorCriticSetting& setting, const ActorCriticTargets& targets, const GpuLearnerParts& parts,
                 std::unique_ptr<GpuQueue> own_queue)
      : GpuRolloutLearner(parts, std::move(own_queue), setting.optimiser, setting.gamma, "rounds of all"),
        setting_(setting),
        targets_(targets),
        step_(queue(), CopyPurpose::kControl, kStepWords, 1),
        update_(replayed(
            "the actor-critic update", [this] { learn(); }, prepared())) {}

  int updates_due() const override { return 1; }

 private:
  void launch(int /*update*/) override {
    describe_update(0, step_.next());
    step_.send(kStepWords);
    update_.run();
  }

  void learn() {
    normalise();
    const auto outputs = network().forward(network().inputs(segment().observations));
    const torch::Tensor values = outputs.values.squeeze(1);
    const PolicyTerms policy =
        policy_terms(layout().spec.action_kind, outputs.heads, outputs.log_stds, segment().actions);
    write_targets(values.detach(), policy.log_probs.detach());
    const torch::Tensor policy_loss = -(advantages() * policy.log_probs).mean();
    const torch::Tensor value_loss = (values - returns()).square().mean();
    const torch::Tensor entropy = policy.entropy.mean();
    const ActorCriticLossSetting& loss = setting_.loss;
    network().differentiate(policy_loss.add(value_loss, loss.value_coefficient).sub(entropy, loss.entropy_coefficient),
                            flat_gradient());

    const torch::NoGradGuard no_gradient;
    optimiser().step(step_.on_device());
    sums().narrow(0, kPolicyTerm, 3).copy_(torch::stack({policy_loss, value_loss, entropy}));
    note_explained_variance(values);
  }

  void write_targets(const torch::Tensor& values, const torch::Tensor& log_probs) {
    const auto* const vtrace = std::get_if<VtraceTargets>(&targets_);
    if (vtrace != nullptr || lacks_values()) take_own_values(values);
    if (vtrace == nullptr) return estimate_advantages(std::get<NStepTargets>(targets_).lambda);
    const torch::Tensor log_ratios = vtrace->correct ? log_probs - segment().log_probs : torch::zeros_like(values);
    correct_by_vtrace(log_ratios, {setting_.gamma, vtrace->lambda, vtrace->rho_bar, vtrace->c_bar});
  }

  Diagnostics diagnostics_of(const torch::Tensor& sums_on_host) const override {
    Diagnostics diagnostics = GpuRolloutLearner::diagnostics_of(sums_on_host);
    diagnostics.approximate_kl.reset();
    diagnostics.clip_fraction.reset();
    return diagnostics;
  }

  ActorCriticSetting setting_;
  ActorCriticTargets targets_;
  Uploads step_;
  ReplayedWork update_;
};

}  // namespace

std::unique_ptr<Learner> make_gpu_learner(const A2cSetting& setting, const GpuLearnerParts& parts,
                                          std::unique_ptr<GpuQueue> queue) {
  return std::make_unique<GpuActorCritic>(setting.learner, setting.targets, parts, std::move(queue));
}

std::unique_ptr<Learner> make_gpu_learner(const VtraceSetting& setting, const GpuLearnerParts& parts,
                                          std::unique_ptr<GpuQueue> queue) {
  return std::make_unique<GpuActorCritic>(setting.learner, setting.targets, parts, std::move(queue));
}

}  // namespace prl
