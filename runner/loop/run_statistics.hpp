// Adds the outcomes of a run's rounds to its result, which may hold what a checkpoint had counted.
#pragma once

#include "runner/loop/training_run.hpp"

namespace prl {

class RunStatistics {
 public:
  // The configuration, the rounds and the result must outlive this object.
  RunStatistics(const RunConfiguration& configuration, Trainer& rounds, TrainingResult& result, long first_round);

  // `round` counts from 0, warm-up rounds included. A counted round adds a point to the curve.
  void before_round(long round);
  void after_round(long round, const RoundOutcome& outcome);
  // Brings the elapsed time and the faults up to date.
  void refresh();

 private:
  const RunConfiguration& configuration_;
  Trainer& rounds_;
  TrainingResult& result_;
  long first_round_;
  CommunicationLedger communication_before_;
  std::optional<FaultCounts> faults_before_;
  std::optional<ReplayCounts> replay_before_;
  RoundSeconds counted_seconds_;
  double begin_seconds_;  // when the run would have begun if it had never been interrupted
};

}  // namespace prl
