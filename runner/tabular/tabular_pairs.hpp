// Runs in which every worker learns on a table of its own, waits for nobody, and now and then averages it with a
// neighbour's (parallel/agree/gossip/pair_averaging.hpp), in memory that they share.
#pragma once

#include "algorithms/tabular/transition_source.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// For a gossip that runs freely. What is looked at and left in the storage is the average of the workers' tables.
// Throws what run_team() throws.
void run_in_pairs(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_in_pairs(const TabularParts& parts, const PoolSource& source);
void run_agents_in_pairs(const TabularParts& parts);

}  // namespace prl
