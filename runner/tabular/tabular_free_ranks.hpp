// Runs in which ranks of an MPI job learn on tables and wait for nobody: they merge tables of their own with the one
// that ranks beside them serve, send these changes of single cells, or average their tables in pairs.
#pragma once

#include "algorithms/tabular/transition_source.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// Where configuration.has_free_ranks(). Worker 0 looks at the served table, or at the average of all, and is left with
// it in its storage. Throws std::runtime_error where a rank's messages fail.
void run_free_ranks(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_free_ranks(const TabularParts& parts, const PoolSource& source);
void run_agents_on_free_ranks(const TabularParts& parts);

}  // namespace prl
