// Runs in which a server holds the table and workers' tables are merged freely, or experience or gradients sent to it.
#pragma once

#include "algorithms/tabular/transition_source.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// For the agreements server (free-running), experience and gradients. Throws what run_team() throws.
void run_with_server(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_with_server(const TabularParts& parts, const PoolSource& source);

// Agents have only the asynchronous server that merges tables.
void run_agents_with_server(const TabularParts& parts);

}  // namespace prl
