// The threads that share a run's evaluations.
//
// In every mode the workers rest during an evaluation. So threads of worker 0's process take over their cores, which
// needs no messages whether the workers are threads, processes or MPI ranks.
#pragma once

#include <optional>

#include "core/process/parallel_for.hpp"
#include "parallel/transport/thread_team.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

// The most threads that play episodes at a time, the caller's included.
int evaluation_thread_count(const RunConfiguration& c);

// The threads start with the first loop that they divide, and sleep between loops.
class EvaluationThreads final : public LoopThreads {
 public:
  explicit EvaluationThreads(const RunConfiguration& c) : configuration_(c) {}

  void divide(int count, IndexedWork body) override;

 private:
  ThreadTeam& team();

  const RunConfiguration& configuration_;
  std::optional<ThreadTeam> team_;
};

}  // namespace prl
