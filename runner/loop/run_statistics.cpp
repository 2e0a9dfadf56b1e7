#include "runner/loop/run_statistics.hpp"

#include <algorithm>

#include "core/accounting/device_copies.hpp"

namespace prl {
namespace {

void take_threads(long round, ThreadCounts threads, std::vector<ThreadChange>& changes) {
  // A resumed run may have had a fixed number of workers in between.
  const bool follows = !changes.empty() && changes.back().round + changes.back().rounds == round;
  if (!follows || changes.back().threads != threads) changes.push_back({round, 0, threads});
  ++changes.back().rounds;
}

void take_round(long round, const RoundOutcome& outcome, TrainingResult& result) {
  result.rounds.push_back(outcome.seconds);
  // A resumed run may have another number of workers than it began with.
  result.worker_collect_seconds.resize(
      std::max(result.worker_collect_seconds.size(), outcome.worker_collect_seconds.size()), 0.0);
  for (std::size_t w = 0; w < outcome.worker_collect_seconds.size(); ++w) {
    result.worker_collect_seconds[w] += outcome.worker_collect_seconds[w];
  }
  result.kernel_seconds += outcome.kernel_seconds;
  result.episodes += outcome.training_episodes;
  result.environment_steps += outcome.environment_steps;
  for (const long lag : outcome.lags) ++result.lags[lag];
  result.lag_bound.resize(std::max(result.lag_bound.size(), outcome.lag_bound.size()));
  for (std::size_t w = 0; w < outcome.lag_bound.size(); ++w) result.lag_bound[w].add(outcome.lag_bound[w]);
  if (outcome.threads) take_threads(round, *outcome.threads, result.thread_changes);
  const bool moved = result.divisions.empty() || result.divisions.back().environments != outcome.worker_environments;
  if (!outcome.worker_environments.empty() && moved) {
    result.divisions.push_back({round, outcome.worker_environments});
  }
}

void add_device_copies(const CopiesByPurpose& copies, CommunicationLedger& ledger) {
  static_assert(std::tuple_size_v<CopiesByPurpose> == kPurposeCount);
  for (std::size_t purpose = 0; purpose < copies.size(); ++purpose) {
    const DeviceCopies& counted = copies[purpose];
    ledger.add(static_cast<Purpose>(purpose), {counted.bytes, counted.copies, counted.seconds, 0.0});
  }
}

std::optional<ReplayCounts> since(const std::optional<ReplayCounts>& before, std::optional<ReplayCounts> now) {
  if (!now || !before) return now;
  return ReplayCounts{now->added - before->added, now->sampled - before->sampled, now->size};
}

}  // namespace

RunStatistics::RunStatistics(const RunConfiguration& configuration, Trainer& rounds, TrainingResult& result,
                             long first_round)
    : configuration_(configuration),
      rounds_(rounds),
      result_(result),
      first_round_(first_round),
      communication_before_(result.communication),
      faults_before_(result.faults),
      replay_before_(rounds.replay_counts()),
      counted_seconds_(result.sum()),
      begin_seconds_(monotonic_seconds() - result.total_seconds) {
  if (first_round > configuration.warmup_rounds && result.replay) {
    replay_before_ = since(result.replay, replay_before_);
  } else {
    result.replay = replay_before_;
  }
}

void RunStatistics::before_round(long round) {
  if (round == first_round_) result_.window = TimedWindow::open();
  if (round == configuration_.warmup_rounds || round == first_round_) rounds_.reset_communication();
  // The copies of the start, the warm-up and evaluations are not counted.
  if (round <= configuration_.warmup_rounds || round == first_round_ || configuration_.evaluates_after(round - 1)) {
    take_device_copies();
  }
  if (round == configuration_.warmup_rounds) replay_before_ = rounds_.replay_counts();
}

void RunStatistics::after_round(long round, const RoundOutcome& outcome) {
  // A simulator that was replaced counts like a worker: each has lost the segment that it was collecting.
  if (const long replaced = outcome.simulators_replaced; replaced > 0) {
    if (!faults_before_) faults_before_.emplace();
    faults_before_->add(
        {.ended = replaced, .replaced = replaced, .segments_begun = replaced, .segments_lost = replaced});
  }
  const long counted = round - configuration_.warmup_rounds + 1;
  const long steps_before = result_.warmup_steps + result_.environment_steps;
  if (counted < 1) {
    result_.window.skip_warm_up_round(outcome);
    result_.warmup_steps += outcome.environment_steps;
  } else {
    result_.window.add_round(outcome, rounds_);
    take_round(counted, outcome, result_);
    counted_seconds_.add(outcome.seconds);
    result_.updates += rounds_.updates_of_round();
    result_.replay = since(replay_before_, rounds_.replay_counts());
    add_device_copies(take_device_copies(), communication_before_);
    result_.communication = communication_before_;
    result_.communication.add(rounds_.communication());
    const long steps = steps_before + outcome.environment_steps;
    result_.curve.push_back({steps, counted_seconds_.total(), outcome.training_episodes, outcome.training_return_sum,
                             *std::max_element(outcome.worker_steps.begin(), outcome.worker_steps.end()), std::nullopt,
                             outcome.members, counted});
    if (DiagnosticsLog::due(counted, configuration_.fewest_rounds()))
      result_.diagnostics.add(counted, steps, rounds_.diagnostics());
  }
  if (outcome.steps_to_solved && !result_.first_episode_above) {
    result_.first_episode_above = {steps_before + *outcome.steps_to_solved, counted_seconds_.total()};
  }
}

void RunStatistics::refresh() {
  result_.total_seconds = monotonic_seconds() - begin_seconds_;
  result_.faults = rounds_.faults();
  result_.window.worker_died = result_.faults && result_.faults->ended > 0;
  if (!result_.faults) {
    result_.faults = faults_before_;
  } else if (faults_before_) {
    result_.faults->add(*faults_before_);
  }
}

RoundSeconds TrainingResult::sum() const {
  RoundSeconds sum;
  for (const RoundSeconds& round : rounds) sum.add(round);
  return sum;
}

double TrainingResult::steps_per_second() const {
  const double seconds = sum().total();
  return seconds > 0.0 ? static_cast<double>(environment_steps) / seconds : 0.0;
}

}  // namespace prl
