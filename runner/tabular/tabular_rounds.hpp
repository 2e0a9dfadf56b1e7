// Runs in which every worker learns on a table of its own and all meet after as many updates: at a server that averages
// the tables, or their neighbours in a graph.
#pragma once

#include "algorithms/tabular/transition_source.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// Synchronous workers with tables of their own. What is looked at and left in the storage of worker 0 is the server's table,
// or the average of the workers'. Throws what run_team() throws, and std::runtime_error where a rank's messages fail.
void run_in_rounds(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_in_rounds(const TabularParts& parts, const PoolSource& source);
void run_agents_in_rounds(const TabularParts& parts);

}  // namespace prl
