// The loops of a table's parallel modes, which tabular_cells.cpp chooses from. Each group has a file of its own.
#pragma once

#include "algorithms/tabular/transition_source.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// Runs in which every worker learns on a table of its own and all meet after as many updates: at a server that averages
// the tables, or their neighbours in a graph.

// Synchronous workers with tables of their own. What is looked at and left in the storage of worker 0 is the server's table,
// or the average of the workers'. Throws what run_team() throws, and std::runtime_error where a rank's messages fail.
void run_in_rounds(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_in_rounds(const TabularParts& parts, const PoolSource& source);
void run_agents_in_rounds(const TabularParts& parts);

// Runs in which a server holds the table and workers' tables are merged freely, or experience or gradients sent to it.

// For the agreements server (free-running), experience and gradients. Throws what run_team() throws.
void run_with_server(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_with_server(const TabularParts& parts, const PoolSource& source);

// Agents have only the asynchronous server that merges tables.
void run_agents_with_server(const TabularParts& parts);

// Runs in which every worker learns on a table of its own, waits for nobody, and now and then averages it with a
// neighbour's (parallel/agree/gossip/pair_averaging.hpp), in memory that they share.

// For a gossip that runs freely. What is looked at and left in the storage is the average of the workers' tables.
// Throws what run_team() throws.
void run_in_pairs(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_in_pairs(const TabularParts& parts, const PoolSource& source);
void run_agents_in_pairs(const TabularParts& parts);

// Runs in which ranks of an MPI job learn on tables and wait for nobody: they merge tables of their own with the one
// that ranks beside them serve, send these changes of single cells, or average their tables in pairs.

// Where configuration.has_free_ranks(). Worker 0 looks at the served table, or at the average of all, and is left with
// it in its storage. Throws std::runtime_error where a rank's messages fail.
void run_free_ranks(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_free_ranks(const TabularParts& parts, const PoolSource& source);
void run_agents_on_free_ranks(const TabularParts& parts);

// Runs in which the threads of a GPU update one table (device/learning/table_steps.hpp).

// Serves every kind of experience. It copies the table to the storage for each evaluation, and writes its own
// checkpoints. Throws DeviceError.
void run_table_on_gpu(const TabularParts& parts);

}  // namespace prl
