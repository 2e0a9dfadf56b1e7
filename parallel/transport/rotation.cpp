#include "parallel/transport/rotation.hpp"

#include <utility>

namespace prl {

Rotation::Rotation(int workers)
    : region_("the workers' rotation", SharedRegion::bytes_for<Seat>(static_cast<std::size_t>(workers))),
      seats_(region_.carve<Seat>(static_cast<std::size_t>(workers))) {}

// Positions only grow, so a worker that finds its own to be the lowest is right even though others moved meanwhile.
int Rotation::whose_turn() const {
  std::size_t first = 0;
  std::uint64_t lowest = seats_[0].position.load();
  for (std::size_t worker = 1; worker < seats_.size(); ++worker) {
    const std::uint64_t position = seats_[worker].position.load();
    if (position >= lowest) continue;
    first = worker;
    lowest = position;
  }
  return static_cast<int>(first);
}

void Rotation::pass_turn(int worker, bool last_of_round) {
  if (last_of_round) {
    begin_round(worker, round_of(worker) + 1);
  } else {
    move_to(worker, seat(worker).position.load() + 1);
  }
}

void Rotation::move_to(int worker, std::uint64_t position) {
  seat(worker).position.store(position);
  seat(whose_turn()).turn_came.ring();
}

RotationPlace::RotationPlace(Rotation* rotation, int worker, const std::atomic<bool>& ended, Waiter waiter)
    : rotation_(rotation), worker_(worker), ended_(&ended), waiter_(std::move(waiter)) {
  // Nobody rings when the run ends or a worker dies. A waiter with a watch wakes often enough to notice both.
  if (!waiter_.watch) waiter_.watch = [] {};
}

void RotationPlace::await_turn() const {
  if (rotation_ == nullptr) return;
  const auto may_exchange = [this] { return rotation_->whose_turn() == worker_ || ended_->load(); };
  rotation_->seat(worker_).turn_came.wait(may_exchange, waiter_);
}

}  // namespace prl
