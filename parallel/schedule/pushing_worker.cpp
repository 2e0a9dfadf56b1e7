#include "parallel/schedule/pushing_worker.hpp"

#include "core/accounting/time_account.hpp"
#include "parallel/schedule/own_updates.hpp"
#include "parallel/transport/communication.hpp"

namespace prl {

PushingWorker::PushingWorker(GradientServer& server, int worker, Actor& actor, Learner& learner,
                             const SegmentView& segment, std::optional<double> solved_return)
    : AsyncWorker(worker, actor, learner, segment, solved_return), server_(server) {}

void PushingWorker::learn(SegmentReport& report) {
  const auto pull_again = [&](int update) {
    if (update > 0 && !pulls_in_turn()) pull(report);
  };
  take_updates(learner(), pull_again, [&](int update) {
    const long lag = push(update + 1 == learner().updates_due(), report);
    if (update == 0) report.lag = lag;
    learner().finish_update();
    if (pulls_in_turn()) pull(report);
  });
}

void PushingWorker::pull(SegmentReport& report) {
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  server_.pull(learner().parameters());
  report.pulling_seconds += monotonic_seconds() - start_seconds;
  ++report.pulls;
}

long PushingWorker::push(bool segment_ends, SegmentReport& report) {
  const double start_seconds = monotonic_seconds();
  const std::span<const float> gradient = learner().gradient(0);
  const double gradient_square_sum = square_sum(gradient);
  learner().attach_buffers();
  const PartScope transfer(TimePart::kTransfer);
  const long lag = server_.push(gradient, gradient_square_sum, segment_ends).lag;
  report.pushing_seconds += monotonic_seconds() - start_seconds;
  ++report.pushes;
  return lag;
}

}  // namespace prl
