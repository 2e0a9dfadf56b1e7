#include "parallel/schedule/async_actors.hpp"

#include <algorithm>
#include <utility>

#include "core/accounting/time_account.hpp"
#include "core/rollouts/successor_steps.hpp"
#include "core/stepping/step_cost.hpp"
#include "parallel/transport/core_share.hpp"

namespace prl {
namespace {

// Ends a wait without an error.
struct Stopped {};

}  // namespace

AsyncActors::AsyncActors(const CollectionPlan& plan, WorkerPlace place, int queue_depth, const ActorFactory& make_actor)
    : plan_(checked_free_plan(plan, queue_depth)),
      region_("parameters and trajectories",
              ParameterVersions::bytes_for(plan.workers, plan.parameter_count, versions_kept(plan, queue_depth)) +
                  TrajectoryQueues::bytes_for(plan.workers, queue_depth, free_segment_bytes(plan)) +
                  SharedRegion::bytes_for<Words>(1) +
                  SharedRegion::bytes_for<Account>(static_cast<std::size_t>(plan.workers))),
      versions_(region_, plan.workers, plan.parameter_count, versions_kept(plan, queue_depth)),
      queues_(region_, plan.workers, queue_depth, free_segment_bytes(plan), plan.order, plan.min_share),
      words_(region_.make<Words>()),
      accounts_(region_.carve<Account>(static_cast<std::size_t>(plan.workers))),
      account_(plan, queues_, versions_),
      share_(0, plan.workers + 1),
      actors_(std::make_unique<WorkerGroup>(
          place, plan.workers + 1, [this, make_actor](int member) { run_actor(member - 1, make_actor); },
          [this] { tell_to_stop(); }, [this](int member) { return recover(member - 1); })) {}

void AsyncActors::tell_to_stop() {
  words_.end.store(true);
  words_.begin.ring();
  queues_.end();
}

void AsyncActors::run_actor(int actor, const ActorFactory& make_actor) {
  request_precise_sleep();
  keep_to_core_share(actor + 1, plan_.workers + 1);
  slow_down_this_thread(plan_.slowness_of(actor));
  take_role(ThreadRole::kActor);
  const EnvironmentRange range = environments_of(actor, plan_.workers, plan_.environments);
  const std::unique_ptr<Actor> environments = make_actor(range.first, range.count);
  Account& account = accounts_[static_cast<std::size_t>(actor)];
  bool restarted = account.starts.load() > 0;
  if (restarted) environments->start_anew(first_step_of_start(account.starts.load()));
  queues_.join(actor);
  account.ready.store(true);
  words_.rest.ring();
  // The learner works at the same time as all actors.
  const Waiter waiter = waiter_for(plan_.workers + 1);
  while (!words_.end.load()) {
    const std::span<std::byte> blocks = queues_.await_free(actor, waiter);
    if (blocks.empty()) return;
    const ParameterVersions::Held held = await_parameters(actor, waiter);
    if (held.parameters == nullptr) return;
    account.begun.fetch_add(1, std::memory_order_relaxed);
    const bool charged = words_.charge.load();
    environments->charge_step_cost(charged);
    environments->pass_to_round(queues_.begin_rollout(actor));
    const SegmentView part(plan_.layout, blocks.data(), range.first, range.count);
    const double start_seconds = monotonic_seconds();
    const bool complete = environments->collect(held.parameters, part, words_.end);
    // The release may end a pause, and with it the timed window.
    const double end_seconds = monotonic_seconds();
    TrajectoryNote note{held.number, end_seconds - start_seconds, charged};
    if (words_.paused.load()) note.seconds_in_pause = end_seconds - words_.paused_at_seconds.load();
    release_parameters(actor);
    if (!complete) return words_.given_up.store(true);
    note.restarted = std::exchange(restarted, false);
    queues_.put(actor, note);
  }
}

// Who holds parameters and then sees no pause is seen by pause(), which looks in the opposite order.
ParameterVersions::Held AsyncActors::await_parameters(int actor, const Waiter& waiter) {
  const auto may_begin = [this] { return words_.begun.load() && !words_.paused.load(); };
  while (true) {
    words_.begin.wait([&] { return may_begin() || words_.end.load(); }, waiter);
    if (words_.end.load()) return {nullptr, 0};
    const ParameterVersions::Held held = versions_.hold(actor, queues_.version_due(actor));
    if (may_begin()) return held;
    release_parameters(actor);
  }
}

void AsyncActors::release_parameters(int actor) {
  versions_.release(actor);
  words_.rest.ring();
}

bool AsyncActors::recover(int actor) {
  Account& account = accounts_[static_cast<std::size_t>(actor)];
  release_parameters(actor);
  queues_.recover(actor);
  account.starts.fetch_add(1);
  const std::uint64_t put = queues_.put_by(actor);
  account.lost.store(account.begun.load() - put);
  return std::exchange(account.put_before, put) < put;
}

std::optional<FaultCounts> AsyncActors::faults() const {
  std::optional<FaultCounts> counts = actors_->faults();
  if (!counts) return counts;
  for (const Account& account : accounts_) {
    counts->segments_begun += static_cast<long>(account.begun.load());
    counts->segments_lost += static_cast<long>(account.lost.load());
  }
  return counts;
}

Waiter AsyncActors::learner_waiter(const std::atomic<bool>& stop) {
  return waiter_for(plan_.workers + 1, [this, &stop] {
    if (stop.load() || words_.given_up.load()) throw Stopped{};
    actors_->check();
  });
}

void AsyncActors::await_start(const std::atomic<bool>& stop) {
  const auto is_ready = [](const Account& account) { return account.ready.load(); };
  try {
    words_.rest.wait([&] { return std::ranges::all_of(accounts_, is_ready); }, learner_waiter(stop));
  } catch (const Stopped&) {
  }
}

void AsyncActors::publish(std::span<const float> parameters) {
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  versions_.publish(parameters);
  account_.ledger().add_transfer(Purpose::kWeights, monotonic_seconds() - start_seconds);
  if (words_.begun.load(std::memory_order_relaxed)) return;
  words_.begun.store(true);
  words_.begin.ring();
}

void AsyncActors::pause(const std::atomic<bool>& stop) {
  words_.paused_at_seconds.store(monotonic_seconds());
  words_.paused.store(true);
  const Waiter waiter = learner_waiter(stop);
  try {
    words_.rest.wait([this] { return !versions_.any_held(); }, waiter);
  } catch (const Stopped&) {
  }
}

bool AsyncActors::take(const std::atomic<bool>& stop, Arrival& arrival) {
  actors_->check();  // a learner that others keep busy never waits
  if (words_.paused.load(std::memory_order_relaxed)) {
    words_.paused.store(false);
    words_.begin.ring();
  }
  const Waiter waiter = learner_waiter(stop);
  try {
    account_.take(queues_, waiter, words_.charge.load(std::memory_order_relaxed), arrival);
  } catch (const Stopped&) {
    return false;
  }
  account_.count(versions_.published(), arrival);
  return !stop.load() && !words_.given_up.load();
}

}  // namespace prl
