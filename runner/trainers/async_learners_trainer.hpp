// The trainer whose workers all collect and learn, and wait for nobody. Worker 0 works like the others and counts rounds.
//
// A round is as many segments as there are workers, whoever worked on them, in the order in which they were finished.
// Workers go on into the next rounds while one is counted.
//
// A round in round-robin order is one segment of each worker. Worker 0 counts a round right after its own segment of the
// next one, so that its own parameters at that moment repeat too.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "runner/loop/trainer.hpp"
#include "runner/trainers/async_learner.hpp"

namespace prl {

// The learners as worker 0 sees them: in shared memory (shared_learners.cpp) or as MPI ranks (mpi_learners.cpp).
class AsyncLearners {
 public:
  virtual ~AsyncLearners() = default;

  // Worker 0's own learner.
  virtual AsyncLearner& local() = 0;
  virtual const ExchangeGate& gate() const = 0;

  // Waits until the other workers can begin a segment.
  virtual void await_workers() = 0;
  // Lets workers begin the segments whose numbers are below `limit`.
  virtual void open_until(std::uint64_t limit) = 0;
  // Takes the report of a finished segment, if there is one, and adds the segment's control messages to `ledger`.
  virtual bool take(SegmentReport& report, CommunicationLedger& ledger) = 0;
  virtual bool failed() const = 0;
  // Works on one segment, or waits for news if none may be begun. Returns the seconds spent learning.
  virtual double work(const std::atomic<bool>& stop) = 0;
  // Waits for the next report, or until the run ends.
  virtual void await_report(const std::atomic<bool>& stop) = 0;
  // Waits until no worker is busy with a segment, and calls `meanwhile` whenever a report may have come.
  virtual void await_rest(const std::function<void()>& meanwhile) = 0;
  // Lets no worker begin another segment.
  virtual void end() = 0;
  virtual void charge_step_cost(bool charge) = 0;

  // Writes what the resting workers have learned together. Gossip returns their disagreement.
  virtual double gather(std::span<float> policy, UnmeasuredRange statistics) = 0;
  // Adds what a checkpoint of the resting workers holds beside the parameters.
  virtual void add_state(RunState& /*state*/) {}
  virtual std::optional<FaultCounts> faults() const { return std::nullopt; }
};

// Worker 0's whole run: calls `learner_main` with the trainer, once the other workers are ready.
void train_async_learners(const RunConfiguration& configuration, AsyncLearners& learners,
                          const LearnerMain& learner_main);

}  // namespace prl
