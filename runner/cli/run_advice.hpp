// What a run tells its user about its rollouts, its policy lag and its threads.
#pragma once

#include <optional>
#include <string>

#include "parallel/host/contention.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// Notices environments that run in phase while rollouts are much shorter than episodes. An on-policy learner then sees one
// part of the episode in each round, and forgets the others (core/stepping/staggered_resets.hpp).

class EpisodePhaseWatch {
 public:
  explicit EpisodePhaseWatch(const RunConfiguration& configuration);

  // Takes note of a finished round. Returns a warning at most once, when the first episodes have ended.
  std::optional<std::string> after_round(const TrainingResult& so_far);

 private:
  const RunConfiguration& configuration_;
  // A lap lasts until nearly as many episodes have ended as there are environments.
  int laps_to_watch_;
  long round_before_lap_ = 0;
  long episodes_before_lap_ = 0;
  long episodes_seen_ = 0;
  long rounds_with_ends_ = 0;
};

// What a run tells its user about the policy lag and its bound.

// Prints the summary's lines on the lag, if the run has a bound or could have a correction.
void print_lag(const RunConfiguration& configuration, const TrainingResult& result);

// What a run's summary says about the limit of its learner's threads.

// Prints why each network is left to one thread, if that is so and the run has asked for several learner threads.
void print_learner_limit(const RunConfiguration& configuration);

// Says in the summary of --workers auto what would let more threads collect the rollouts.

// Whether the workers and their interpreters slept for most of their rollouts. `watched` is the run's total.
bool steps_blocked(const RunConfiguration& configuration, const TrainingResult& result, const Contention& watched);

void print_rollout_hint(const RunConfiguration& configuration, const TrainingResult& result, const Contention& watched);

}  // namespace prl
