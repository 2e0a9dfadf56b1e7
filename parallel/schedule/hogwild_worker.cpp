#include "parallel/schedule/hogwild_worker.hpp"

#include <utility>

#include "core/accounting/time_account.hpp"
#include "parallel/schedule/own_updates.hpp"
#include "parallel/transport/communication.hpp"

namespace prl {

HogwildWorker::HogwildWorker(HogwildParameters& parameters, int worker, Actor& actor, Learner& learner,
                             const SegmentView& segment, std::optional<double> solved_return,
                             std::optional<Waiter> lock_waiter)
    : AsyncWorker(worker, actor, learner, segment, solved_return),
      parameters_(parameters),
      lock_waiter_(std::move(lock_waiter)),
      pushes_at_copy_(parameters.pushes()) {}

void HogwildWorker::prepare(SegmentReport& report) {
  if (!pulls_in_turn()) pushes_at_copy_ = pull(report);
}

void HogwildWorker::learn(SegmentReport& report) {
  const auto pull_again = [&](int update) {
    if (update > 0 && !pulls_in_turn()) pull(report);
  };
  take_updates(learner(), pull_again, [&](int update) {
    await_turn();
    const std::uint64_t pushes_before = push(report);
    if (update == 0) report.lag = static_cast<long>(pushes_before - pushes_at_copy_);
    if (pulls_in_turn()) pushes_at_copy_ = pull(report);
    pass_turn(update + 1 == learner().updates_due());
  });
}

std::uint64_t HogwildWorker::pull(SegmentReport& report) {
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  std::optional<SharedLockHold> held;
  lock_into(held);
  const std::uint64_t pushes = parameters_.pushes();
  parameters_.load(learner().parameters());
  report.pulling_seconds += monotonic_seconds() - start_seconds;
  ++report.pulls;
  return pushes;
}

std::uint64_t HogwildWorker::push(SegmentReport& report) {
  const double start_seconds = monotonic_seconds();
  const std::span<const float> gradient = learner().gradient(0);
  const double gradient_square_sum = square_sum(gradient);
  std::optional<SharedLockHold> held;
  lock_into(held);
  const std::uint64_t pushes = parameters_.pushes();
  parameters_.begin_push(worker());
  learner().apply_gradient({0, gradient.size()}, gradient, gradient_square_sum);
  learner().finish_update();
  parameters_.end_push(worker());
  report.pushing_seconds += monotonic_seconds() - start_seconds;
  ++report.pushes;
  return pushes;
}

void HogwildWorker::lock_into(std::optional<SharedLockHold>& held) {
  if (lock_waiter_) held.emplace(parameters_.lock(), *lock_waiter_);
}

}  // namespace prl
