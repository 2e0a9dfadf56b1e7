// The accounting has these limits:
//
// - It counts wall-clock seconds, so a thread that has lost its core still counts as working.
// - The parts are fitted to the window, so their sum is no check of the clocks.
// - Steps and updates that take only microseconds are sampled. Measuring usually takes less than 1 % of a run, but 2 to
//   3 % if rounds or synchronisations are only microseconds apart.
// - With central inference, the wait for the slowest worker is estimated. Where all episodes end together, some
//   synchronisation then counts as `uneven`.
// - Between hosts, `transfer` includes all waiting that is neither serial nor uneven.
#include "runner/loop/accounting.hpp"

#include <algorithm>
#include <functional>

#include "core/accounting/time_account.hpp"

namespace prl {

TimedWindow TimedWindow::open() {
  take_role(ThreadRole::kLeader);
  take_role(ThreadRole::kLearner);
  switch_to(TimePart::kOther);
  const double now = account_seconds();
  set_timed_span({now, now});
  return {};
}

void TimedWindow::skip_warm_up_round(const RoundOutcome& outcome) {
  after_warm_up = true;
  const double begin = account_seconds() - outcome.seconds_of_next_round;
  set_timed_span({begin, begin});
}

void TimedWindow::add_round(const RoundOutcome& outcome, const Trainer& runner) {
  // A resumed pipeline has no round before its first, so its span is not shifted.
  const double not_yet_timed = after_warm_up ? outcome.seconds_of_next_round : 0.0;
  set_timed_span({timed_span().begin, account_seconds() - not_yet_timed});
  seconds += outcome.seconds.total();
  ++rounds;
  environment_steps += outcome.environment_steps;
  worker_steps.resize(outcome.worker_steps.size());
  std::ranges::transform(worker_steps, outcome.worker_steps, worker_steps.begin(), std::plus<>());
  collect.add_round(outcome.worker_collect_seconds);
  thread_gradient_bytes += runner.thread_bytes_of_update() * static_cast<std::uint64_t>(runner.updates_of_round());
}

}  // namespace prl
