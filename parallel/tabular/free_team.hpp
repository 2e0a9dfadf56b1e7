// A team whose members wait for nobody while they work (free_updates.hpp). Its processes can die at any moment: the
// others go on, and another takes the dead one's place (parallel/workers/fork_server.hpp) from where its count of steps
// stands.
#pragma once

#include <atomic>
#include <optional>
#include <span>

#include "parallel/tabular/free_updates.hpp"
#include "parallel/tabular/worker_team.hpp"
#include "parallel/transport/fault_counts.hpp"

namespace prl {

struct FreeTeamRun {
  double seconds = 0.0;               // from when all had started to when all had finished
  std::optional<FaultCounts> faults;  // of processes: `ended` and `replaced`
};

// As run_team(), but that `work` must not meet the others, and what a member leaves for its successor has to lie in
// memory that all share: `work` begins again in a new process, whose member says that it stands in. `counts` are the
// members' steps, by which is told whether a dead one had done anything. Throws WorkerDied only when a place loses one
// process after the other before they have done a step.
FreeTeamRun run_free_team(TeamPlace place, int workers, const std::atomic<bool>& stop,
                          std::span<const StepCount> counts, const TeamWork& work);

}  // namespace prl
