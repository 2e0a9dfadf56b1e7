// Worker 0 of asynchronous learners: it works like the others and counts the rounds.
//
// A round is as many segments as there are workers, whoever worked on them, in the order in which they were finished.
// Workers go on into the next rounds while one is counted. Subclasses say how segments are handed out: in shared memory or
// by MPI messages.
//
// In round-robin order a round is one segment of each worker. Worker 0 counts a round right after its own segment of the
// next one, so that its own parameters at that moment repeat too.
#pragma once

#include <deque>
#include <exception>
#include <memory>
#include <optional>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/schedule/free_worker.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/round_runner.hpp"
#include "runner/trainers/asynchronous_learner.hpp"
#include "runner/trainers/pause_charge.hpp"
#include "runner/trainers/round_clock.hpp"
#include "runner/trainers/segment_counts.hpp"

namespace prl {

class AsynchronousRounds : public RoundRunner {
 public:
  // While the workers rest, these parameters hold what all of them have learned, and the statistics of all samples.
  // While they work, these are the central parameters, or worker 0's own where those would lack learning or not repeat.
  std::span<float> parameters() final;
  // RoundSeconds::learn is worker 0's own learning, and RoundSeconds::collect is the rest of the round.
  bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) final;
  void pause() final;
  // Waits until no worker is busy, and adds the parameters.
  void add_state(RunState& state) override;
  int updates_of_round() const final { return counts_->updates(); }
  Diagnostics diagnostics() const final { return diagnostics_of_round_.value_or(learner_->diagnostics()); }
  std::optional<ReplayCounts> replay_counts() const final { return counts_->replay_counts(); }
  CommunicationLedger communication() final { return counts_->ledger(); }
  void reset_communication() final;

 protected:
  explicit AsynchronousRounds(const RunConfiguration& configuration);
  // A subclass calls this once it has made worker 0's learner. It waits until the others have made theirs.
  void begin_with(const Learner& learner, std::span<const float> parameters);
  void begin_with(AsynchronousLearner& local);
  // await_rest() calls this whenever a report may have come, to note for how long its worker was waited for.
  void hold_reports();

  const RunConfiguration& configuration() const { return configuration_; }
  // The parameters as last read from the other workers.
  std::span<float> seen() { return seen_.span(); }
  UnmeasuredRange statistics() const { return statistics_; }

 private:
  // A report that came during a pause, and that a later round counts.
  struct HeldReport {
    SegmentReport report;
    CommunicationLedger control;
    double seconds_in_pause = 0.0;
  };

  // Waits until the other workers can begin a segment.
  virtual void await_workers() {}
  // Lets workers begin the segments whose numbers are below `limit`.
  virtual void open_until(std::uint64_t limit) = 0;
  // Takes the report of a finished segment, if there is one, and adds the segment's control messages to `ledger`.
  virtual bool take(SegmentReport& report, CommunicationLedger& ledger) = 0;
  virtual bool failed() const = 0;
  // Works on one segment, or waits for news if none may be begun. Returns the seconds spent learning.
  virtual double work(const std::atomic<bool>& stop) = 0;
  // Waits for the next report, or until the run ends.
  virtual void await_report(const std::atomic<bool>& /*stop*/) {}
  // Waits until no worker is busy with a segment.
  virtual void await_rest() = 0;
  // Lets no worker begin another segment.
  virtual void end() = 0;
  // Copies the central parameters to seen(), if there are any.
  virtual void load_central() {}
  // Where resting workers hold learning of their own, writes their average to seen(). Gossip returns their disagreement.
  virtual double average_copies() = 0;

  // Counts the next report into `outcome`, if there is one.
  bool count_report(RoundOutcome& outcome);
  bool must_work_before_counting() const;
  void gather();

  const RunConfiguration& configuration_;
  bool evaluates_average_;
  bool follows_own_;  // what parameters() returns while the workers work
  AsynchronousLearner* local_ = nullptr;
  std::optional<Diagnostics> diagnostics_of_round_;  // in a rotation, once worker 0 has gone on to the next round
  bool resting_ = false;
  std::optional<double> disagreement_;  // of the resting workers, once seen_ has what they learned
  const Learner* learner_ = nullptr;
  std::unique_ptr<SegmentCounts> counts_;
  AlignedBuffer<float> seen_;
  std::uint64_t first_round_;  // where this process began; above 0 in a resumed run
  std::uint64_t round_;
  UnmeasuredRange statistics_;
  RoundClock clock_;
  PauseCharge pause_charge_;
  double paused_at_seconds_ = 0.0;
  std::deque<HeldReport> held_;
  std::exception_ptr start_failure_;  // the first round throws it, so that the run gets its record
};

}  // namespace prl
