#include "parallel/schedule/trajectory_queues.hpp"

namespace prl {
namespace {

std::size_t slot_count(int actors, int depth) {
  return static_cast<std::size_t>(actors) * static_cast<std::size_t>(depth);
}

}  // namespace

std::size_t TrajectoryQueues::bytes_for(int actors, int depth, std::size_t slot_bytes) {
  const std::size_t slots = slot_count(actors, depth);
  return SharedRegion::bytes_for<Queue>(static_cast<std::size_t>(actors)) + SharedRegion::bytes_for<Slot>(slots) +
         SharedRegion::bytes_for<std::byte>(slots * round_up_to_cache_line(slot_bytes)) +
         SharedRegion::bytes_for<Shared>(1);
}

TrajectoryQueues::TrajectoryQueues(SharedRegion& region, int actors, int depth, std::size_t slot_bytes,
                                   ExchangeOrder order, double min_share)
    : depth_(static_cast<std::size_t>(depth)),
      slot_bytes_(round_up_to_cache_line(slot_bytes)),
      queues_(region.carve<Queue>(static_cast<std::size_t>(actors))),
      slots_(region.carve<Slot>(slot_count(actors, depth))),
      storage_(region.carve<std::byte>(slot_count(actors, depth) * slot_bytes_)),
      shared_(region.make<Shared>()),
      gate_(make_gate(order, actors)),
      shares_(actors, min_share) {}

std::span<std::byte> TrajectoryQueues::await_free(int actor, const Waiter& waiter) {
  Queue& queue = queues_[static_cast<std::size_t>(actor)];
  const std::uint64_t number = queue.put.load(std::memory_order_relaxed);
  queue.freed.wait([&] { return may_begin(actor) || shared_.ended.load(); }, waiter);
  if (shared_.ended.load()) return {};
  return storage_.subspan(slot_index(actor, number) * slot_bytes_, slot_bytes_);
}

std::span<std::byte> TrajectoryQueues::free_slot(int actor) {
  const Queue& queue = queues_[static_cast<std::size_t>(actor)];
  const std::uint64_t number = queue.put.load(std::memory_order_relaxed);
  if (!may_begin(actor)) return {};
  return storage_.subspan(slot_index(actor, number) * slot_bytes_, slot_bytes_);
}

std::optional<std::uint64_t> TrajectoryQueues::version_due(int actor) const {
  if (!gate_->repeatable()) return std::nullopt;
  return slots_[slot_index(actor, put_by(actor))].next_version;
}

std::uint64_t TrajectoryQueues::begin_rollout(int actor) {
  return gate_->next_segment(actor, put_by(actor), shared_.begun.fetch_add(1)) / queues_.size();
}

void TrajectoryQueues::put(int actor, const TrajectoryNote& note) {
  Queue& queue = queues_[static_cast<std::size_t>(actor)];
  const std::uint64_t number = queue.put.load(std::memory_order_relaxed);
  Slot& slot = slots_[slot_index(actor, number)];
  slot.arrival = shared_.arrivals.fetch_add(1);
  slot.note = note;
  queue.last_put_seconds.store(monotonic_seconds(), std::memory_order_relaxed);
  queue.put.store(number + 1);
  shared_.arrived.ring();
}

void TrajectoryQueues::recover(int actor) {
  queues_[static_cast<std::size_t>(actor)].freed.forget_sleepers();
  shares_.leave(actor);
  shared_.arrived.ring();  // it may have died before it could
}

void TrajectoryQueues::close(int actor) {
  queues_[static_cast<std::size_t>(actor)].closed.store(true);
  shared_.arrived.ring();
}

void TrajectoryQueues::permit(int actor, std::uint64_t total) {
  Queue& queue = queues_[static_cast<std::size_t>(actor)];
  queue.permitted.store(total);
  queue.freed.ring();
}

int TrajectoryQueues::first_arrival() const {
  if (const std::optional<int> late = overdue()) return is_empty(*late) ? -1 : *late;
  int first = -1;
  std::uint64_t earliest = 0;
  for (int actor = 0; actor < actors(); ++actor) {
    const Queue& queue = queues_[static_cast<std::size_t>(actor)];
    const std::uint64_t number = queue.released.load(std::memory_order_relaxed);
    if (queue.put.load() == number) continue;
    const std::uint64_t arrival = slots_[slot_index(actor, number)].arrival;
    if (first < 0 || arrival < earliest) {
      first = actor;
      earliest = arrival;
    }
  }
  return first;
}

TrajectoryQueues::Taken TrajectoryQueues::take(const Waiter& waiter) {
  while (const std::optional<int> turn = gate_->whose_turn()) {
    await_change([&] { return !is_empty(*turn) || is_closed(*turn); }, waiter);
    gate_->pass_turn(*turn, true);
    if (!is_empty(*turn)) return oldest_of(*turn);
    // The actor is gone for good. If all are, the watch ends the run.
    if (waiter.watch) waiter.watch();
  }
  int actor = -1;
  shared_.arrived.wait([&] { return (actor = first_arrival()) >= 0; }, waiter);
  return oldest_of(actor);
}

TrajectoryQueues::Taken TrajectoryQueues::oldest_of(int actor) {
  const std::uint64_t number = queues_[static_cast<std::size_t>(actor)].released.load(std::memory_order_relaxed);
  const std::size_t slot = slot_index(actor, number);
  return {actor, slots_[slot].note, storage_.subspan(slot * slot_bytes_, slot_bytes_)};
}

void TrajectoryQueues::release(const Taken& taken, std::uint64_t next_version) {
  Queue& queue = queues_[static_cast<std::size_t>(taken.actor)];
  slots_[slot_index(taken.actor, queue.released.load())].next_version = next_version;
  if (taken.dropped) {
    shared_.begun.fetch_sub(1);
  } else {
    shares_.count(taken.actor);
  }
  queue.released.fetch_add(1);
  queue.freed.ring();
}

void TrajectoryQueues::end() {
  shared_.ended.store(true);
  for (Queue& queue : queues_) queue.freed.ring();
}

}  // namespace prl
