// One training iteration, or round, however a parallel mode divides collecting and learning over its workers.
#pragma once

#include <atomic>
#include <cstddef>
#include <optional>
#include <span>
#include <stdexcept>
#include <vector>

#include "core/learner.hpp"
#include "core/policies/network_layout.hpp"
#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/collect/collector.hpp"
#include "parallel/schedule/thread_counts.hpp"
#include "parallel/transport/communication.hpp"
#include "parallel/transport/fault_counts.hpp"

namespace prl {

// Wall time of one round on worker 0. Collecting includes handing parameters out, taking trajectories in and waiting.
struct RoundSeconds {
  double collect = 0.0;
  double learn = 0.0;
  double overlap = 0.0;  // of learn, in which workers collected the next round
  double total() const { return collect + learn; }
  void add(const RoundSeconds& other) {
    collect += other.collect;
    learn += other.learn;
    overlap += other.overlap;
  }
};

// What --max-lag has done to one worker.
struct LagBoundCounts {
  long learned_steps = 0;
  long dropped_steps = 0;
  double waited_seconds = 0.0;
  void add(const LagBoundCounts& other) {
    learned_steps += other.learned_steps;
    dropped_steps += other.dropped_steps;
    waited_seconds += other.waited_seconds;
  }
};

struct RoundOutcome {
  RoundSeconds seconds;
  std::vector<double> worker_collect_seconds;  // worker 0 first
  double kernel_seconds = 0.0;                 // of collecting, on a GPU
  std::vector<long> worker_steps;              // environment steps that were taken, worker 0 first
  std::vector<int> worker_environments;        // worker 0 first; none where they never move
  long environment_steps = 0;                  // over all workers
  double training_return_sum = 0.0;            // of the episodes that finished in this round, over all workers
  long training_episodes = 0;
  std::optional<long> steps_to_solved;  // of environment_steps, until the first episode above solved_return had ended
  std::vector<long> lags;  // of the segments learned from: versions by which the acting parameters were behind
  std::optional<MemberAverage> members;  // where the policy has become the average of what the workers hold
  long simulators_replaced = 0;
  double seconds_of_next_round = 0.0;  // of a steady pipeline: the end of this call, which the next round counts
  std::vector<LagBoundCounts> lag_bound = {};  // by worker; empty without --max-lag
  std::optional<ThreadCounts> threads = {};    // as --workers auto chose them
};

// Where the normaliser's statistics lie among the parameters.
inline UnmeasuredRange statistics_range(const NetworkLayout& layout) {
  return {layout.buffers.offset, layout.buffers.offset + layout.buffers.size()};
}

class Trainer {
 public:
  virtual ~Trainer() = default;

  // The flat parameters that worker 0 holds now. The call sends nothing and waits for nobody.
  virtual std::span<float> local_parameters() = 0;
  // The parameters to evaluate and to save. Asynchronous learners pause for this, and the result holds what all of them
  // have learned. Throws WorkerDied.
  virtual std::span<float> gather_policy() { return local_parameters(); }

  // Runs one round. Returns false if it was given up because `stop` was set or an environment failed; parameters are
  // then those of the last whole round or part of an update after it. Throws WorkerDied.
  virtual bool run_round(const std::atomic<bool>& stop, RoundOutcome& outcome) = 0;

  // Lets nobody work until the next round, so that the parameters stay and others' work takes no time from what is done
  // meanwhile. Workers that wait for worker 0 do so anyway. Throws WorkerDied.
  virtual void pause() {}

  // Whether the next rounds pay the step cost.
  virtual void charge_step_cost(bool charge) = 0;

  // Adds what the next rounds depend on, of all workers, after a round that CheckpointSetting::due_after() names or that
  // was given up, and until the next one. Throws std::logic_error where runs cannot go on (runner/config/run_validation.cpp refuses them).
  virtual void add_state(RunState& /*state*/) {
    throw std::logic_error("this parallel mode does not support checkpoints");
  }

  // Optimiser updates of the last round.
  virtual int updates_of_round() const = 0;

  // What the threads of worker 0's learner exchange in one update, which communication() leaves out.
  virtual std::size_t thread_bytes_of_update() const { return 0; }

  // Of the last updates of worker 0's learner.
  virtual Diagnostics diagnostics() const { return {}; }

  // Of a rule with a replay: what went through it so far.
  virtual std::optional<ReplayCounts> replay_counts() const = 0;

  // What crossed since the last call of reset on it, as worker 0 sees it.
  virtual CommunicationLedger communication() = 0;
  virtual void reset_communication() = 0;

  // Where the run goes on without workers that die: what there was of them so far, warm-up rounds included.
  virtual std::optional<FaultCounts> faults() const { return std::nullopt; }
};

}  // namespace prl
