#include "parallel/schedule/server_worker.hpp"

#include "core/accounting/time_account.hpp"
#include "parallel/schedule/own_updates.hpp"
#include "parallel/transport/communication.hpp"

namespace prl {

ServerWorker::ServerWorker(ParameterSync<float>& agreement, int worker, Actor& actor, Learner& learner,
                           const SegmentView& segment, int segments_between_meetings,
                           std::optional<double> solved_return)
    : AsyncWorker(worker, actor, learner, segment, solved_return),
      agreement_(agreement),
      segments_between_meetings_(segments_between_meetings) {}

void ServerWorker::learn(SegmentReport& report) {
  take_own_updates(learner());
  if (!completes_period(segments_between_meetings_)) return;
  await_turn();
  const PartScope transfer(TimePart::kTransfer);
  const double start_seconds = monotonic_seconds();
  report.lag = agreement_.meet(learner().parameters()).lag;
  report.pushing_seconds = monotonic_seconds() - start_seconds;
  pass_turn();
  switch_to(TimePart::kOther);
  learner().take_agreed();
  report.pushes = 1;
  report.pulls = 1;
}

}  // namespace prl
