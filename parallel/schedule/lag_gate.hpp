// Keeps the policy lag of asynchronous actors within a bound N by waiting, so that no rollout is dropped.
//
// An actor needs a permit for each rollout, and the learner publishes one version for every B rollouts. A permit that is
// given at version v has the deadline (v + N + 1) B - 1, which is the most rollouts that may be learned from before it.
// After n rollouts, all deadlines can therefore be met as long as
//
//   n + k <= deadline_k      for the permits k = 0, 1, ... in the order of their deadlines.
//
// Two rules keep that true. A permit is given only if its inequality holds. And the learner passes over an unfinished
// rollout only if its inequality is strict; otherwise it waits for that rollout.
//
// Only the learner's thread uses the gate, so a dying actor cannot leave it half changed. Its successor inherits its
// permits.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "parallel/schedule/parameter_versions.hpp"
#include "parallel/schedule/trajectory_queues.hpp"

namespace prl {

class LagGate {
 public:
  // The gate must be made before any actor starts, and `queues` and `versions` must outlive it. The optional `wake` is
  // called after permits were given. Throws std::invalid_argument for a negative bound.
  LagGate(int max_lag, int rollouts_per_version, TrajectoryQueues& queues, const ParameterVersions& versions,
          std::function<void()> wake = {});

  // Waits for the oldest finished rollout that makes no other one late. The version that the earlier rollouts complete
  // must have been published. Throws what the waiter's watch throws.
  TrajectoryQueues::Taken take(const Waiter& waiter);
  // Frees the rollout's slot. The version that is learned from it may still be unpublished.
  void release(const TrajectoryQueues::Taken& taken);

  // The time from here to the next take(), such as that of an evaluation, does not count as waiting.
  void stop_clock();
  // The time for which the bound has kept the actor idle since the last call.
  double take_waited_seconds(int actor);

 private:
  struct Permit {
    std::uint64_t deadline = 0;
    std::uint64_t number = 0;  // counts the rollouts of one actor, from 0
    int actor = 0;
  };
  struct Account {
    std::uint64_t permits_given = 0;
    std::size_t permits_out = 0;
    double waited_seconds = 0.0;
  };

  std::uint64_t next_deadline() const { return (versions_.published() + max_lag_) * rollouts_per_version_ - 1; }
  bool has_arrived(const Permit& permit) const { return permit.number < queues_.put_by(permit.actor); }
  Account& account_of(int actor) { return accounts_[static_cast<std::size_t>(actor)]; }
  std::optional<int> next_actor();
  void give_permits();
  void renew_unused_permits();
  std::span<const Permit> permits_to_choose_from() const;
  Permit await_permit(const Waiter& waiter);
  void count_waiting(bool learner_held_back);

  std::size_t max_lag_;
  std::size_t rollouts_per_version_;
  std::uint64_t learned_ = 0;  // rollouts, without the dropped ones
  TrajectoryQueues& queues_;
  const ParameterVersions& versions_;
  std::function<void()> wake_;
  std::vector<Permit> permits_;    // in the order of their deadlines
  std::vector<Account> accounts_;  // by actor
  int turn_ = 0;                   // the actor after the one that got the last permit
  std::optional<double> counted_until_seconds_;
};

}  // namespace prl
