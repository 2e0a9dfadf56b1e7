// Notices environments that run in phase while rollouts are much shorter than episodes. An on-policy learner then sees one
// part of the episode in each round, and forgets the others (core/stepping/staggered_resets.hpp).
#pragma once

#include <optional>
#include <string>

#include "runner/config/run_configuration.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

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

}  // namespace prl
