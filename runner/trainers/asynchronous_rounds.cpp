#include "runner/trainers/asynchronous_rounds.hpp"

#include <algorithm>

#include "core/accounting/time_account.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/process/turns.hpp"
#include "runner/trainers/free_learner_plan.hpp"

namespace prl {

AsynchronousRounds::AsynchronousRounds(const RunConfiguration& configuration)
    : configuration_(configuration),
      evaluates_average_(mode_of(configuration).evaluates_average),
      follows_own_(evaluates_average_ || merges_seldom(configuration) || configuration.in_rotation()),
      first_round_(static_cast<std::uint64_t>(rounds_done_before(configuration))),
      round_(first_round_),
      statistics_(statistics_range(NetworkLayout(configuration.network))),
      pause_charge_(configuration.workers, usable_cores(job_affinity())) {}

void AsynchronousRounds::begin_with(const Learner& learner, std::span<const float> parameters) {
  learner_ = &learner;
  const Purpose pushed = mode_of(configuration_).local_parameters ? Purpose::kWeights : Purpose::kGradients;
  counts_ =
      std::make_unique<SegmentCounts>(configuration_.workers, parameters.size_bytes(), pushed, learner.replay_counts());
  seen_ = AlignedBuffer<float>(parameters.size());
  std::copy(parameters.begin(), parameters.end(), seen_.data());
  try {
    await_workers();
  } catch (...) {
    start_failure_ = std::current_exception();
  }
}

void AsynchronousRounds::begin_with(AsynchronousLearner& local) {
  local_ = &local;
  begin_with(local.learner(), local.own());
}

std::span<float> AsynchronousRounds::parameters() {
  if (resting_) {
    gather();
  } else if (follows_own_ && local_ != nullptr) {
    std::ranges::copy(local_->own(), seen_.data());
  } else {
    load_central();
  }
  return seen();
}

void AsynchronousRounds::gather() {
  if (disagreement_) return;
  load_central();
  disagreement_ = average_copies();
  if (local_ == nullptr || local_->statistics_pool() == nullptr) return;
  local_->statistics_pool()->load(seen().subspan(statistics_.begin, statistics_.end - statistics_.begin));
}

bool AsynchronousRounds::must_work_before_counting() const {
  if (!configuration_.in_rotation()) return false;
  const auto last = static_cast<std::uint64_t>(last_round_of_rotation(configuration_, static_cast<long>(round_), 1));
  return first_round_ + local_->worker().segments_done() <= last;
}

void AsynchronousRounds::reset_communication() {
  counts_->ledger().reset();
  pause_charge_.reset();
}

bool AsynchronousRounds::count_report(RoundOutcome& outcome) {
  SegmentReport report;
  double seconds_in_pause = 0.0;
  if (!held_.empty()) {
    report = held_.front().report;
    seconds_in_pause = held_.front().seconds_in_pause;
    counts_->ledger().add(held_.front().control);
    held_.pop_front();
  } else if (!take(report, counts_->ledger())) {
    return false;
  }
  counts_->take(outcome, report);
  const double seconds = report.collecting_seconds + report.learning_seconds;
  outcome.seconds.collect += pause_charge_.add_segment(report.worker, seconds, seconds_in_pause);
  return true;
}

bool AsynchronousRounds::run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) {
  if (start_failure_) std::rethrow_exception(start_failure_);
  clock_.start();
  outcome.seconds.collect = rounds_of_a_turn() > 0 ? pause_charge_.charge_in_full() : 0.0;
  counts_->begin_round(outcome);
  // Workers that are only being dismissed must not move the parameters that the run has ended with.
  const bool dismissing = stop.load();
  if (!dismissing) {
    resting_ = false;
    disagreement_.reset();
    diagnostics_of_round_.reset();
    open_until(segments_open_in(configuration_, round_, first_round_));
  }
  for (int taken = 0; taken < configuration_.workers;) {
    const bool works_first = must_work_before_counting();
    if (!dismissing && !works_first && count_report(outcome)) {
      ++taken;
    } else if (stop.load() || failed()) {
      // The other workers leave, so that the parameters stay as they are.
      end();
      pause();
      return false;
    } else if (configuration_.in_rotation() && !works_first) {
      await_report(stop);
    } else {
      if (works_first && first_round_ + local_->worker().segments_done() > round_) {
        diagnostics_of_round_ = learner_->diagnostics();
      }
      outcome.seconds.learn += work(stop);
    }
  }
  ++round_;
  outcome.seconds.collect += clock_.lap() - outcome.seconds.learn;
  if (!follows_own_ || !configuration_.looks_after(static_cast<long>(round_) - 1)) return true;
  pause();
  gather();
  // The average includes all finished segments, but the bytes only those whose reports were taken.
  const std::uint64_t bytes = weight_bytes_before(configuration_) + counts_->ledger().of(Purpose::kWeights).bytes;
  if (evaluates_average_) outcome.members = {disagreement_.value_or(0.0), bytes};
  return true;
}

void AsynchronousRounds::pause() {
  const UntimedScope untimed;
  clock_.stop();
  paused_at_seconds_ = monotonic_seconds();
  await_rest();
  resting_ = true;
  hold_reports();
  pause_charge_.add_wait(monotonic_seconds() - paused_at_seconds_);
}

void AsynchronousRounds::hold_reports() {
  for (HeldReport held; take(held.report, held.control); held = {}) {
    held.seconds_in_pause = monotonic_seconds() - paused_at_seconds_;
    held_.push_back(held);
  }
}

void AsynchronousRounds::add_state(RunState& state) {
  pause();
  state.add(kKeptParameters, parameters());
}

}  // namespace prl
