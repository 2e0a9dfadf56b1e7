#include "parallel/schedule/lag_gate.hpp"

#include <algorithm>
#include <stdexcept>
#include <tuple>
#include <utility>

namespace prl {

LagGate::LagGate(int max_lag, int rollouts_per_version, TrajectoryQueues& queues, const ParameterVersions& versions,
                 std::function<void()> wake)
    : max_lag_(static_cast<std::size_t>(max_lag)),
      rollouts_per_version_(static_cast<std::size_t>(rollouts_per_version)),
      queues_(queues),
      versions_(versions),
      wake_(std::move(wake)),
      accounts_(static_cast<std::size_t>(queues.actors())) {
  if (max_lag < 0) throw std::invalid_argument("a bound on the policy lag cannot be negative");
  permits_.reserve(std::min((max_lag_ + 1) * rollouts_per_version_, accounts_.size() * queues.depth()));
  for (int actor = 0; actor < queues.actors(); ++actor) queues.permit(actor, 0);
}

TrajectoryQueues::Taken LagGate::take(const Waiter& waiter) {
  count_waiting(false);
  renew_unused_permits();
  while (true) {
    give_permits();
    const Permit permit = await_permit(waiter);
    if (has_arrived(permit)) return queues_.oldest_of(permit.actor);
  }
}

void LagGate::release(const TrajectoryQueues::Taken& taken) {
  count_waiting(false);
  queues_.release(taken);
  if (!taken.dropped) ++learned_;
  give_permits();
}

// The actor with the fewest permits comes first, and equal ones take turns, so that a tight bound starves nobody.
std::optional<int> LagGate::next_actor() {
  std::optional<int> next;
  std::size_t fewest = queues_.depth();
  for (int offset = 0; offset < queues_.actors(); ++offset) {
    const int actor = (turn_ + offset) % queues_.actors();
    if (account_of(actor).permits_out >= fewest || queues_.is_closed(actor)) continue;
    fewest = account_of(actor).permits_out;
    next = actor;
  }
  return next;
}

void LagGate::give_permits() {
  const std::size_t out_before = permits_.size();
  while (learned_ + permits_.size() <= next_deadline()) {
    const std::optional<int> actor = next_actor();
    if (!actor) break;
    Account& account = account_of(*actor);
    permits_.push_back({next_deadline(), account.permits_given, *actor});
    ++account.permits_given;
    ++account.permits_out;
    queues_.permit(*actor, account.permits_given);
    turn_ = *actor + 1;
  }
  if (wake_ && permits_.size() > out_before) wake_();
}

// A rollout whose predecessor is unfinished will begin with the present version or a later one. Without a new deadline,
// the learner would wait for a slow actor to fill its whole queue.
void LagGate::renew_unused_permits() {
  // Going backwards keeps an actor's deadlines in order, even if it finishes rollouts meanwhile.
  for (std::size_t left = permits_.size(); left > 0; --left) {
    Permit& permit = permits_[left - 1];
    if (permit.number > queues_.put_by(permit.actor)) permit.deadline = next_deadline();
  }
  std::ranges::sort(permits_, {}, [](const Permit& p) { return std::tuple(p.deadline, p.number, p.actor); });
}

// The permits up to the first one that the learner must not pass over. With a bound of 0 it gains nothing by passing
// over any, and taking them in order gives the synchronous run.
std::span<const LagGate::Permit> LagGate::permits_to_choose_from() const {
  for (std::size_t position = 0; position < permits_.size(); ++position) {
    if (max_lag_ == 0 || learned_ + position >= permits_[position].deadline) return {permits_.data(), position + 1};
  }
  return permits_;
}

// Removes and returns a permit whose rollout has arrived, or whose actor is gone for good.
LagGate::Permit LagGate::await_permit(const Waiter& waiter) {
  int actor = 0;
  bool held_back = false;
  const std::span<const Permit> choices = permits_to_choose_from();
  const bool at_bound = !choices.empty() && (max_lag_ == 0 || learned_ + choices.size() > choices.back().deadline);
  const auto find_actor = [&] {
    const auto late = std::ranges::find(choices, queues_.overdue().value_or(-1), &Permit::actor);
    for (const Permit& permit : late != choices.end() ? std::span(late, 1) : choices) {
      actor = permit.actor;
      if (has_arrived(permit) || queues_.is_closed(actor)) return true;
    }
    held_back = at_bound;
    return false;
  };
  queues_.await_change(find_actor, waiter);
  count_waiting(held_back);
  // The search may have passed the actor's first permit just before that rollout arrived.
  const auto first = std::ranges::find(permits_, actor, &Permit::actor);
  const Permit permit = *first;
  permits_.erase(first);
  --account_of(actor).permits_out;
  return permit;
}

// A full queue stops its actor without a bound too, so it counts only while the bound holds the learner back.
void LagGate::count_waiting(bool learner_held_back) {
  const double now_seconds = monotonic_seconds();
  const double begin_seconds = counted_until_seconds_.value_or(now_seconds);
  counted_until_seconds_ = now_seconds;
  for (int actor = 0; actor < queues_.actors(); ++actor) {
    Account& account = account_of(actor);
    if (queues_.put_by(actor) < account.permits_given || queues_.is_closed(actor)) continue;
    if (queues_.is_full(actor) && !learner_held_back) continue;
    const double idle_since_seconds = std::max(begin_seconds, queues_.last_put_seconds(actor));
    account.waited_seconds += std::max(0.0, now_seconds - idle_since_seconds);
  }
}

void LagGate::stop_clock() {
  count_waiting(false);
  counted_until_seconds_.reset();
}

double LagGate::take_waited_seconds(int actor) { return std::exchange(account_of(actor).waited_seconds, 0.0); }

}  // namespace prl
