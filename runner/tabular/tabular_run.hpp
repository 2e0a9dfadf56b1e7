// A run of a tabular rule: Q* first, then the team, with looks at the error on the way.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "envs/tabular/optimal_values.hpp"
#include "parallel/tabular/merge_lags.hpp"
#include "parallel/transport/fault_counts.hpp"
#include "runner/config/tabular_configuration.hpp"
#include "runner/io/growing_list.hpp"
#include "runner/io/output_files.hpp"

namespace prl {

// A look at the table while the run goes on.
struct TabularPoint {
  std::uint64_t steps = 0;
  double seconds = 0.0;                // since all workers had started
  double error = 0.0;                  // max |Q - Q*| over the pairs that count
  std::optional<double> disagreement;  // as of TabularResult
  long look = 0;                       // from 1
  std::optional<double> greedy_return = {};  // measured for --stop-at-return or --evaluation-episodes
};

// What the run's values are held against. Errors are taken over the pairs that can be met: with experience of agents
// that begin at the table's start, those reachable from it, otherwise all.
struct TabularGoal {
  OptimalValues optimum;
  OptimalValues own;  // the fixed point of the subsets' own equation; that of one subset is Q*
  std::vector<std::uint8_t> pairs;
  std::uint64_t pair_count = 0;
  double largest_value = 0.0;  // of |Q*| over the pairs
  double own_bias = 0.0;       // of the own fixed point against Q*
};

struct TabularResult {
  TabularGoal goal;
  std::vector<TabularPoint> curve;
  std::uint64_t steps = 0;
  std::uint64_t updates = 0;
  std::uint64_t received = 0;  // transitions that crossed from one worker to another
  std::uint64_t merges = 0;    // meetings; else changes of the server's table: merges, or single updates
  MergeLags lags;              // of a free-running server's merges
  std::uint64_t server_bytes = 0;
  double seconds = 0.0;       // of the team
  double look_seconds = 0.0;  // of worker 0, within them
  double start_up_seconds = 0.0;
  double total_seconds = 0.0;
  double error = 0.0;      // against Q*
  double own_error = 0.0;  // against the subsets' own fixed point
  // Of a gossip: how far the workers' tables are apart (parallel/agree/gossip/member_average.hpp).
  std::optional<double> disagreement;
  std::string values_digest;
  std::optional<FaultCounts> faults;  // of free-running processes, which go on without those that die
  bool reached = false;               // --stop-at-error or --stop-at-return
  bool interrupted = false;
  EarlierFiles earlier_files;
  GrowingLists checkpoint_lists;
  OutputErrors output_errors = {};
  std::vector<double> values = {};  // the final table
  int evaluations_at_target = 0;    // how many of the last ones in a row reached --stop-at-return

  long looks() const { return curve.empty() ? 0 : curve.back().look; }
  double updates_per_second() const { return seconds > 0.0 ? static_cast<double>(updates) / seconds : 0.0; }
};

// Keeps the curve within `limit` points (loop/curve_limit.hpp). Errors cannot be summed, so evenly spaced points stay,
// and the newest.
void limit_curve(TabularResult& result, int limit);

using LookListener = std::function<void(const TabularPoint& point)>;

using ResultListener = std::function<void(const TabularResult& result)>;

// `keep` writes what is to be kept: mpirun ends an interrupted job once a rank has left MPI. Empty on ranks after 0.
// Throws what run_team() throws, and std::runtime_error where memory cannot be had or MPI fails; an error of a rank is
// printed as well, because the whole job ends as it leaves.
std::optional<TabularResult> run_tabular(const TabularConfiguration& configuration, const std::atomic<bool>& stop,
                                         const LookListener& listener, const ResultListener& keep);

}  // namespace prl
