#include "envs/registry.hpp"

#include <memory>

#include "core/episode_actor.hpp"
#include "core/policy_evaluation.hpp"
#include "core/rollout_actor.hpp"
#include "envs/acrobot.hpp"
#include "envs/cartpole.hpp"
#include "envs/mountain_car.hpp"
#include "envs/mountain_car_continuous.hpp"
#include "envs/pendulum.hpp"

namespace prl {
namespace {

// Gymnasium's ClipAction, for an environment whose reward depends on the unclipped action.
template <Environment E>
struct ClipAction : E {
  static typename E::Outcome step(typename E::State& state, const typename E::Scalar* action) {
    static_assert(E::kActionSize == 1);
    const typename E::Scalar clipped = clip(action[0], -E::kActionBound, E::kActionBound);
    return E::step(state, &clipped);
  }
};

// Policies with gSDE act in `WithSde`. Their noise is many times the action range, and the published settings rely on
// Stable-Baselines3 clipping it.
template <Environment E, Environment WithSde = E>
class Entry final : public EnvironmentEntry {
 public:
  explicit Entry(double solved_return) : solved_return_(solved_return) {}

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

}  // namespace

ActionKind EnvironmentInfo::action_kind() const {
  if (!action_counts.empty()) return ActionKind::kMultiDiscrete;
  return discrete ? ActionKind::kDiscrete : ActionKind::kContinuous;
}

NetworkSpec EnvironmentInfo::fitted(NetworkSpec network) const {
  network.observation_size = observation_size;
  network.head_size = head_size;
  network.action_kind = action_kind();
  network.action_counts = action_counts;
  network.action_low = action_low;
  network.action_high = action_high;
  network.agents = agents;
  return network;
}

bool EnvironmentInfo::fits(const NetworkSpec& network) const {
  return network.observation_size == observation_size && network.head_size == head_size &&
         network.action_kind == action_kind() && network.action_counts == action_counts && network.agents == agents;
}

const std::vector<const EnvironmentEntry*>& environments() {
  static const Entry<CartPole<float>> cartpole(475.0);
  static const Entry<Acrobot<float>> acrobot(-100.0);
  static const Entry<MountainCar<float>> mountain_car(-110.0);
  static const Entry<MountainCarContinuous<float>, ClipAction<MountainCarContinuous<float>>> mountain_car_continuous(
      90.0);
  static const Entry<Pendulum<float>> pendulum(-200.0);
  static const std::vector<const EnvironmentEntry*> all = {&cartpole, &acrobot, &mountain_car, &mountain_car_continuous,
                                                           &pendulum};
  return all;
}

const EnvironmentEntry* find_environment(std::string_view name) {
  for (const EnvironmentEntry* entry : environments()) {
    if (entry->info().name == name) return entry;
  }
  return nullptr;
}

}  // namespace prl
