// Actor that collects whole episodes: a fixed quota of each environment, from new starts every round.
//
// A round ends when the last environment has played its quota; steps are paid for environments that are still playing.
// A segment has as many steps as a quota can take, quota times the time limit; those after an environment's last episode
// are absent (core/rollouts/episode_end.hpp).
#pragma once

#include <atomic>
#include <cstdint>

#include "core/accounting/time_account.hpp"
#include "core/actor.hpp"
#include "core/rollouts/episode_recorder.hpp"
#include "core/rollouts/rollout_actor.hpp"
#include "core/stepping/step_cost.hpp"
#include "core/stepping/vector_env.hpp"

namespace prl {

template <typename Source>
class BasicEpisodeActor final : public Actor {
 public:
  // setting.episodes_each is the quota.
  BasicEpisodeActor(const ActorSetting& setting, int first, int count, const Source& source = {})
      : environments_(source.make(setting.seed, first, count)),
        recorder_(setting.layout, setting.seed, first, count, setting.episodes_each),
        observations_(area(count, source.observation_size())),
        cost_(setting.step_cost),
        first_step_(setting.states != nullptr ? setting.states->steps : 0) {}

  bool collect(const float* parameters, const SegmentView& out, const std::atomic<bool>& stop) override {
    RolloutClock clock(charge_);
    switch_to(TimePart::kResets);
    environments_.restart(first_step_);
    switch_to(TimePart::kRollout);
    recorder_.begin(first_step_);
    first_step_ += static_cast<std::uint64_t>(out.layout().steps);
    for (int t = 0; recorder_.live() > 0; ++t) {
      if (stop.load(std::memory_order_relaxed)) return false;
      clock.begin_step();
      environments_.observe(observations_.data());
      const float* const actions = recorder_.act(parameters, observations_.data(), t, out);
      clock.after_inference();
      // Idle environments are stepped along: a lane of the vectorised loop is cheaper than leaving it out.
      environments_.step(actions);
      if (charge_) pay_step_cost(cost_, recorder_.live(), stop);
      clock.after_environments(environments_.finished());
      recorder_.record(environments_.rewards(), environments_.ends(), t, out);
      clock.after_inference();
      clock.end_step();
    }
    return true;
  }

  void charge_step_cost(bool charge) override { charge_ = charge; }
  void start_anew(std::uint64_t step) override { first_step_ = step; }

 private:
  typename Source::Environments environments_;
  EpisodeRecorder recorder_;
  AlignedBuffer<float> observations_;
  StepCost cost_;
  std::uint64_t first_step_;
  bool charge_ = true;
};

template <Environment E>
using EpisodeActor = BasicEpisodeActor<BuiltIn<E>>;

}  // namespace prl
