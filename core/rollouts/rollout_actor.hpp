// Actor and EnvironmentBatch for one source of environments (BuiltIn, core/stepping/vector_env.hpp). The loop over the steps of a
// segment is compiled with it, so for built-in environments nothing in it is a virtual call.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "core/actor.hpp"
#include "core/actor_setting.hpp"
#include "core/environment.hpp"
#include "core/environment_states.hpp"
#include "core/rollouts/rollout_recorder.hpp"
#include "core/stepping/environment_cost.hpp"
#include "core/stepping/vector_env.hpp"

namespace prl {

// Puts the environments from `first` on where those of a run stood; where it did not keep them, into new episodes.
template <typename Environments>
void go_on_from(const EnvironmentStates& states, int first, Environments& environments) {
  if (states.bytes_each == 0) return environments.restart(states.steps);
  environments.continue_at(states.steps);
  for (int i = 0; i < environments.count(); ++i) environments.restore(i, states.of(first + i));
}

template <typename Environments>
void stagger_resets_of(Environments& environments) {
  if constexpr (requires { environments.stagger_resets(); }) {
    environments.stagger_resets();
  } else {
    throw std::logic_error("these environments cannot stagger their resets");
  }
}

// Collects with the policy inside the worker.
template <typename Source>
class BasicRolloutActor final : public Actor {
 public:
  BasicRolloutActor(const ActorSetting& setting, int first, int count, const Source& source = {})
      : source_(source),
        setting_(setting),
        environments_(source.make(setting.seed, first, count)),
        recorder_(setting.layout, setting.seed, first, count, setting.exploration),
        observations_(area(count, source.observation_size())),
        cost_(setting.step_cost, setting.reset_cost, setting.seed, first, count) {
    if (setting.stagger_resets) stagger_resets_of(environments_);
    if (setting.states != nullptr) {
      recorder_.continue_at(setting.states->steps);
      recorder_.restore_states(*setting.states);
      go_on_from(*setting.states, first, environments_);
      cost_.continue_at(setting.states->steps);
    }
    environments_.observe(observations_.data());
  }

  bool collect(const float* parameters, const SegmentView& out, const std::atomic<bool>& stop) override {
    RolloutClock clock(cost_.charged());
    const int steps = out.layout().steps;
    if (round_) {
      const std::uint64_t resumed_at = setting_.states != nullptr ? setting_.states->steps : 0;
      recorder_.schedule_from(resumed_at + *round_ * static_cast<std::uint64_t>(steps));
    }
    if constexpr (requires { &Source::Environments::act_inside; }) {
      // An early cut must be able to end the rollout after any step.
      if (!std::exchange(began_, true) && cut_ == nullptr)
        environments_.act_inside(recorder_.policy(), setting_, steps);
    }
    int t = 0;
    for (bool last = false; !last; ++t) {
      if (stop.load(std::memory_order_relaxed)) return false;
      clock.begin_step();
      const float* const actions = recorder_.act(parameters, observations_.data(), t, out);
      clock.after_inference();
      environments_.step(actions);
      cost_.pay(environments_.finished(), stop);
      environments_.observe(observations_.data());
      clock.after_environments(environments_.finished());
      last = t == steps - 1 || (cut_ != nullptr && cut_->due(t + 1));
      recorder_.record(parameters, environments_.rewards(), environments_.ends(), environments_.final_observations(),
                       observations_.data(), t, last, out);
      clock.after_inference();
      clock.end_step();
    }
    if (t < steps) leave_out(t, out);
    if (out.layout().state_bytes > 0) {
      for (int i = 0; i < environments_.count(); ++i) environments_.keep(i, out.trajectory(i).kept_state);
    }
    return true;
  }

  void take_over(const SegmentView& kept) override {
    const PartScope transfer(TimePart::kTransfer);
    const std::uint64_t steps = recorder_.step();
    environments_ = source_.make(setting_.seed, kept.first(), kept.count());
    recorder_ = RolloutRecorder(setting_.layout, setting_.seed, kept.first(), kept.count(), setting_.exploration);
    observations_ = AlignedBuffer<float>(area(kept.count(), source_.observation_size()));
    cost_.pay_for(kept.first(), kept.count());
    recorder_.continue_at(steps);
    environments_.continue_at(steps);
    for (int i = 0; i < environments_.count(); ++i) {
      environments_.restore(i, kept.trajectory(i).kept_state);
      recorder_.set_state(i, kept.trajectory(i).last_state);
    }
    environments_.observe(observations_.data());
  }

  void cut_early(const EarlyCut& cut) override { cut_ = &cut; }
  void pass_to_round(std::uint64_t round) override { round_ = round; }
  void charge_step_cost(bool charge) override { cost_.charge(charge); }

  void start_anew(std::uint64_t step) override {
    environments_.restart(step);
    for (int i = 0; i < environments_.count(); ++i) recorder_.set_state(i, nullptr);
    recorder_.continue_at(step);
    cost_.continue_at(step);
    environments_.observe(observations_.data());
  }

 private:
  // The steps of a round from `taken` on. Their random numbers are left out, so that all environments go on at the same
  // step.
  void leave_out(int taken, const SegmentView& out) {
    const int steps = out.layout().steps;
    for (int i = 0; i < out.count(); ++i) std::fill_n(out.trajectory(i).ends + taken, steps - taken, kAbsent);
    const std::uint64_t next_round = recorder_.step() + static_cast<std::uint64_t>(steps - taken);
    environments_.continue_at(next_round);
    recorder_.continue_at(next_round);
    cost_.continue_at(next_round);
  }

  Source source_;
  ActorSetting setting_;
  typename Source::Environments environments_;
  RolloutRecorder recorder_;
  AlignedBuffer<float> observations_;
  CostPayer cost_;
  const EarlyCut* cut_ = nullptr;  // none: rounds are whole
  bool began_ = false;
  std::optional<std::uint64_t> round_;
};

// Steps environments for a learner that chooses the actions.
template <typename Source>
class BasicRemoteEnvironments final : public EnvironmentBatch {
 public:
  BasicRemoteEnvironments(const ActorSetting& setting, int first, int count, const Source& source = {})
      : state_bytes_(source.state_bytes()),
        environments_(source.make(setting.seed, first, count)),
        cost_(setting.step_cost, setting.reset_cost, setting.seed, first, count) {
    if (setting.stagger_resets) stagger_resets_of(environments_);
    if (setting.states == nullptr) return;
    go_on_from(*setting.states, first, environments_);
    cost_.continue_at(setting.states->steps);
  }

  void observe(float* observations) const override { environments_.observe(observations); }

  bool step(const float* actions, const std::atomic<bool>& stop) override {
    RolloutClock clock(cost_.charged());
    clock.begin_step();
    environments_.step(actions);
    cost_.pay(environments_.finished(), stop);
    clock.after_environments(environments_.finished());
    clock.end_step();
    return !stop.load(std::memory_order_relaxed);
  }

  const float* rewards() const override { return environments_.rewards(); }
  const std::uint8_t* ends() const override { return environments_.ends(); }
  const float* final_observations() const override { return environments_.final_observations(); }
  void keep(std::byte* states) const override {
    for (int i = 0; i < environments_.count(); ++i) {
      environments_.keep(i, states + static_cast<std::size_t>(i) * state_bytes_);
    }
  }
  void charge_step_cost(bool charge) override { cost_.charge(charge); }

 private:
  std::size_t state_bytes_;
  typename Source::Environments environments_;
  CostPayer cost_;
};

template <Environment E>
using RolloutActor = BasicRolloutActor<BuiltIn<E>>;

template <Environment E>
using RemoteEnvironments = BasicRemoteEnvironments<BuiltIn<E>>;

}  // namespace prl
