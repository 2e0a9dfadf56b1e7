// Adapts an environment type (core/environment.hpp) to the runner's EnvironmentEntry. A type with continuous actions
// must also have kActionBound.
#pragma once

#include <memory>

#include "core/policies/policy_evaluation.hpp"
#include "core/rollouts/episode_actor.hpp"
#include "core/rollouts/rollout_actor.hpp"
#include "envs/registry.hpp"

namespace prl {

// Policies with gSDE act in the environment type `WithSde`. Their noise is many times the action range, and the
// published settings rely on Stable-Baselines3 clipping it.
template <Environment E, Environment WithSde = E>
class BuiltInEntry final : public EnvironmentEntry {
 public:
  explicit BuiltInEntry(double solved_return) : solved_return_(solved_return) {}

  EnvironmentInfo info() const override {
    EnvironmentInfo info{E::kName,
                         E::kObservationSize,
                         E::kDiscrete ? E::kActionCount : E::kActionSize,
                         E::kDiscrete,
                         E::kTimeLimit,
                         VectorEnv<E>::kAutoreset,
                         VectorEnv<E>::kKeptBytes,
                         solved_return_};
    if constexpr (!E::kDiscrete) {
      info.action_low.assign(E::kActionSize, -E::kActionBound);
      info.action_high.assign(E::kActionSize, E::kActionBound);
    }
    return info;
  }

  ActorFactory actors(const ActorSetting& setting) const override {
    return [setting](int first, int count) -> std::unique_ptr<Actor> {
      if (setting.episodes_each > 0) return std::make_unique<EpisodeActor<E>>(setting, first, count);
      if (setting.layout.spec.sde) return std::make_unique<RolloutActor<WithSde>>(setting, first, count);
      return std::make_unique<RolloutActor<E>>(setting, first, count);
    };
  }

  EnvironmentBatchFactory batches(const ActorSetting& setting) const override {
    return [setting](int first, int count) -> std::unique_ptr<EnvironmentBatch> {
      if (setting.layout.spec.sde) return std::make_unique<RemoteEnvironments<WithSde>>(setting, first, count);
      return std::make_unique<RemoteEnvironments<E>>(setting, first, count);
    };
  }

  std::vector<double> evaluate(const NetworkLayout& layout, const float* parameters, EpisodeRange episodes,
                               std::uint64_t seed, EvaluationAction mode,
                               const std::atomic<bool>& stop) const override {
    if (layout.spec.sde) return evaluate_policy<WithSde>(layout, parameters, episodes, seed, mode, stop);
    return evaluate_policy<E>(layout, parameters, episodes, seed, mode, stop);
  }

 private:
  double solved_return_;
};

}  // namespace prl
