#include "runner/config/core_demand.hpp"

#include <algorithm>
#include <cmath>

#include "runner/config/mode_descriptor.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {

CoreDemand core_demand_of_workers(int workers) {
  if (launched_ranks() <= 1) return {.shares = workers};
  return {.shares = static_cast<int>(std::lround(launched_ranks() * share_of_ranks_on_host()))};
}

CoreDemand core_demand_of(const RunConfiguration& c) {
  const ModeDescriptor& mode = c.mode;
  CoreDemand demand = core_demand_of_workers(c.workers);
  const bool learner_has_rank = launched_ranks() > 1 && mode.first_acting_rank > 0;
  if (mode.learner_beside_workers && !learner_has_rank) demand.beside_ranks = 1;
  demand.shares = std::max(demand.shares + demand.beside_ranks, c.learner_threads);
  demand.threads_each = c.threads_per_worker * c.module.threads;
  // Such a learner's threads divide the same cores as the workers at the same time, so both need spare ones.
  demand.spreads = mode.learner_beside_workers && c.learner_threads > 1;
  demand.has_jobs = c.spawn.actors;
  return demand;
}

}  // namespace prl
