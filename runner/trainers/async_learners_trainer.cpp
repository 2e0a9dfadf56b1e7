#include "runner/trainers/async_learners_trainer.hpp"

#include <algorithm>
#include <deque>
#include <exception>
#include <vector>

#include "core/accounting/time_account.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/process/turns.hpp"
#include "runner/trainers/pause_charge.hpp"
#include "runner/trainers/round_clock.hpp"

namespace prl {
namespace {

// Adds the workers' reports of their segments up to rounds.
class SegmentCounts {
 public:
  // A copy or a push has `parameter_bytes`, and pushes are counted as `push_purpose`. `replay` is what a worker's
  // learner says of its own at first.
  SegmentCounts(int workers, std::size_t parameter_bytes, Purpose push_purpose, std::optional<ReplayCounts> replay);

  void begin_round(RoundOutcome& outcome);
  void take(RoundOutcome& outcome, const SegmentReport& report);

  // The updates of the round.
  int updates() const { return updates_; }
  // The counts of all workers, as of the last segment that each has finished.
  std::optional<ReplayCounts> replay_counts() const;
  CommunicationLedger& ledger() { return ledger_; }

 private:
  std::size_t parameter_bytes_;
  Purpose push_purpose_;
  std::vector<std::optional<ReplayCounts>> replays_;  // by worker
  ReplayCounts replays_lost_;                         // what went through those of workers that died
  CommunicationLedger ledger_;
  int updates_ = 0;
};

SegmentCounts::SegmentCounts(int workers, std::size_t parameter_bytes, Purpose push_purpose,
                             std::optional<ReplayCounts> replay)
    : parameter_bytes_(parameter_bytes),
      push_purpose_(push_purpose),
      replays_(static_cast<std::size_t>(workers), replay) {}

void SegmentCounts::begin_round(RoundOutcome& outcome) {
  outcome.worker_collect_seconds.assign(replays_.size(), 0.0);
  outcome.worker_steps.assign(replays_.size(), 0);
  updates_ = 0;
}

void SegmentCounts::take(RoundOutcome& outcome, const SegmentReport& report) {
  outcome.training_return_sum += report.return_sum;
  outcome.training_episodes += report.episodes;
  outcome.simulators_replaced += report.simulators_replaced;
  if (report.steps_to_solved > 0 && !outcome.steps_to_solved) {
    outcome.steps_to_solved = outcome.environment_steps + report.steps_to_solved;
  }
  outcome.worker_steps[static_cast<std::size_t>(report.worker)] += report.environment_steps;
  outcome.environment_steps += report.environment_steps;
  outcome.worker_collect_seconds[static_cast<std::size_t>(report.worker)] += report.collecting_seconds;
  if (report.pushes > 0) outcome.lags.push_back(report.lag);
  updates_ += report.updates;
  std::optional<ReplayCounts>& replay = replays_[static_cast<std::size_t>(report.worker)];
  // A replay that has not grown is of a worker in the place of one that died.
  if (report.replay && replay && report.replay->added <= replay->added) {
    replays_lost_.added += replay->added;
    replays_lost_.sampled += replay->sampled;
  }
  replay = report.replay;
  for (std::uint64_t pull = 0; pull < report.pulls; ++pull) {
    ledger_.add_message(Purpose::kWeights, parameter_bytes_);
  }
  for (std::uint64_t push = 0; push < report.pushes; ++push) {
    ledger_.add_message(push_purpose_, parameter_bytes_);
  }
  if (report.worker != 0) return;
  ledger_.add_transfer(Purpose::kWeights, report.pulling_seconds);
  ledger_.add_transfer(push_purpose_, report.pushing_seconds);
}

std::optional<ReplayCounts> SegmentCounts::replay_counts() const {
  std::optional<ReplayCounts> sum;
  for (const std::optional<ReplayCounts>& own : replays_) {
    if (!own) continue;
    if (!sum) sum.emplace(replays_lost_);
    sum->added += own->added;
    sum->sampled += own->sampled;
    sum->size += own->size;
  }
  return sum;
}

class AsyncLearnersTrainer final : public Trainer {
 public:
  AsyncLearnersTrainer(const RunConfiguration& c, AsyncLearners& learners)
      : configuration_(c),
        learners_(learners),
        local_(learners.local()),
        repeatable_(learners.gate().repeatable()),
        evaluates_average_(c.mode.evaluates_average),
        counts_(c.workers, local_.own().size_bytes(), c.mode.local_parameters ? Purpose::kWeights : Purpose::kGradients,
                local_.learner().replay_counts()),
        policy_(local_.own().size()),
        statistics_(statistics_range(NetworkLayout(c.network))),
        first_round_(static_cast<std::uint64_t>(rounds_done_before(c))),
        round_(first_round_),
        pause_charge_(c.workers, usable_cores(job_affinity()), c.min_share_to_keep()) {
    try {
      learners_.await_workers();
    } catch (...) {
      start_failure_ = std::current_exception();
    }
  }

  std::span<float> local_parameters() override { return local_.parameters(); }

  std::span<float> gather_policy() override {
    if (activity_ == Activity::kWorking) pause();
    if (activity_ == Activity::kGathered) return policy_.span();
    disagreement_ = learners_.gather(policy_.span(), statistics_);
    if (StatisticsPool* const pool = local_.statistics_pool()) {
      pool->load(policy_.span().subspan(statistics_.begin, statistics_.end - statistics_.begin));
    }
    activity_ = Activity::kGathered;
    return policy_.span();
  }

  // RoundSeconds::learn is worker 0's own learning, and RoundSeconds::collect is the rest of the round.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) override {
    if (start_failure_) std::rethrow_exception(start_failure_);
    clock_.start();
    outcome.seconds.collect = rounds_of_a_turn() > 0 ? pause_charge_.charge_in_full() : 0.0;
    counts_.begin_round(outcome);
    // Workers that are only being dismissed must not move the parameters that the run has ended with.
    const bool dismissing = stop.load();
    if (!dismissing) {
      activity_ = Activity::kWorking;
      diagnostics_of_round_.reset();
      learners_.open_until(segments_open_in(configuration_, round_, first_round_));
    }
    for (int taken = 0; taken < configuration_.workers;) {
      const bool works_first = must_work_before_counting();
      if (!dismissing && !works_first && count_report(outcome)) {
        ++taken;
      } else if (stop.load() || learners_.failed()) {
        // The other workers leave, so that the parameters stay as they are.
        learners_.end();
        pause();
        return false;
      } else if (repeatable_ && !works_first) {
        learners_.await_report(stop);
      } else {
        if (works_first && first_round_ + local_.worker().segments_done() > round_) {
          diagnostics_of_round_ = local_.learner().diagnostics();
        }
        outcome.seconds.learn += learners_.work(stop);
      }
    }
    ++round_;
    outcome.seconds.collect += clock_.lap() - outcome.seconds.learn;
    if (evaluates_average_ && configuration_.looks_after(static_cast<long>(round_) - 1)) report_average(outcome);
    return true;
  }

  void pause() override {
    const UntimedScope untimed;
    clock_.stop();
    paused_at_seconds_ = monotonic_seconds();
    learners_.await_rest([this] { hold_reports(); });
    if (activity_ == Activity::kWorking) activity_ = Activity::kResting;
    hold_reports();
    pause_charge_.add_wait(monotonic_seconds() - paused_at_seconds_);
  }

  void add_state(RunState& state) override {
    state.add(kKeptParameters, gather_policy());
    learners_.add_state(state);
  }

  void reset_communication() override {
    counts_.ledger().reset();
    pause_charge_.reset();
  }

  void charge_step_cost(bool charge) override { learners_.charge_step_cost(charge); }
  int updates_of_round() const override { return counts_.updates(); }
  Diagnostics diagnostics() const override { return diagnostics_of_round_.value_or(local_.learner().diagnostics()); }
  std::optional<ReplayCounts> replay_counts() const override { return counts_.replay_counts(); }
  CommunicationLedger communication() override { return counts_.ledger(); }
  std::optional<FaultCounts> faults() const override { return learners_.faults(); }

 private:
  // Resting workers are kGathered once policy_ holds what they have learned.
  enum class Activity : std::uint8_t { kWorking, kResting, kGathered };

  // A report that came during a pause, and that a later round counts.
  struct HeldReport {
    SegmentReport report;
    CommunicationLedger control;
    double seconds_in_pause = 0.0;
  };

  bool must_work_before_counting() const {
    if (!repeatable_) return false;
    const auto last = static_cast<std::uint64_t>(last_round_in_turns(configuration_, static_cast<long>(round_), 1));
    return first_round_ + local_.worker().segments_done() <= last;
  }

  // Counts the next report into `outcome`, if there is one.
  bool count_report(RoundOutcome& outcome) {
    SegmentReport report;
    double seconds_in_pause = 0.0;
    if (!held_.empty()) {
      report = held_.front().report;
      seconds_in_pause = held_.front().seconds_in_pause;
      counts_.ledger().add(held_.front().control);
      held_.pop_front();
    } else if (!learners_.take(report, counts_.ledger())) {
      return false;
    }
    counts_.take(outcome, report);
    const double seconds = report.collecting_seconds + report.learning_seconds;
    outcome.seconds.collect += pause_charge_.add_segment(report.worker, seconds, seconds_in_pause);
    return true;
  }

  // Notes for how long each worker was waited for.
  void hold_reports() {
    for (HeldReport held; learners_.take(held.report, held.control); held = {}) {
      held.seconds_in_pause = monotonic_seconds() - paused_at_seconds_;
      held_.push_back(held);
    }
  }

  void report_average(RoundOutcome& outcome) {
    gather_policy();
    // The average includes all finished segments, but the bytes only those whose reports were taken.
    const std::uint64_t bytes = weight_bytes_before(configuration_) + counts_.ledger().of(Purpose::kWeights).bytes;
    outcome.members = {disagreement_, bytes};
  }

  const RunConfiguration& configuration_;
  AsyncLearners& learners_;
  AsyncLearner& local_;
  bool repeatable_;
  bool evaluates_average_;
  SegmentCounts counts_;
  Activity activity_ = Activity::kWorking;
  AlignedBuffer<float> policy_;
  double disagreement_ = 0.0;  // of the workers whose average policy_ is
  UnmeasuredRange statistics_;
  // Set in a repeatable order, once worker 0 has gone on to the next round.
  std::optional<Diagnostics> diagnostics_of_round_;
  std::uint64_t first_round_;  // where this process began; above 0 in a resumed run
  std::uint64_t round_;
  RoundClock clock_;
  PauseCharge pause_charge_;
  double paused_at_seconds_ = 0.0;
  std::deque<HeldReport> held_;
  std::exception_ptr start_failure_;  // the first round throws it, so that the run gets its record
};

}  // namespace

void train_async_learners(const RunConfiguration& c, AsyncLearners& learners, const LearnerMain& learner_main) {
  AsyncLearnersTrainer trainer(c, learners);
  learner_main(trainer);
}

}  // namespace prl
