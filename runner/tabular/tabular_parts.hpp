// The parts of a run of a tabular rule, whichever way its workers agree.
#pragma once

#include <algorithm>
#include <atomic>
#include <span>
#include <vector>

#include "algorithms/tabular/cell_access.hpp"
#include "envs/tabular/transition_table.hpp"
#include "parallel/tabular/table_storage.hpp"
#include "runner/loop/curve_limit.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/tabular/greedy_policy.hpp"
#include "runner/tabular/tabular_cells.hpp"
#include "runner/tabular/tabular_run.hpp"

namespace prl {

TeamPlace place_of(CollectMode mode);

// Worker 0's looks at the table.
class TableLooker {
 public:
  TableLooker(const TabularConfiguration& configuration, const LookListener& listener, std::span<const double> q,
              TabularResult& result)
      : stop_at_error_(configuration.stop_at_error),
        record_points_(configuration.record_points),
        listener_(listener),
        q_(q),
        result_(result),
        seconds_before_(result.seconds),
        total_seconds_before_(result.total_seconds),
        seen_(q.size()),
        stop_at_return_(configuration.stop_at_return) {
    if (stop_at_return_ || configuration.evaluation_episodes) greedy_.emplace(configuration);
  }

  // `seconds` are this process's. Returns whether the run has come as near as was asked for.
  bool look(std::uint64_t steps, double seconds) {
    const double start_seconds = monotonic_seconds();
    for (std::size_t i = 0; i < seen_.size(); ++i) seen_[i] = RelaxedCells::load(q_[i]);
    const double error = largest_error(seen_, result_.goal.optimum.q, result_.goal.pairs);
    result_.curve.push_back({steps, seconds_before_ + seconds, error, result_.disagreement, result_.looks() + 1});
    if (greedy_) play_greedy_policy();
    limit_curve(result_, record_points_);
    result_.total_seconds = total_seconds_before_ + result_.start_up_seconds + seconds;
    listener_(result_.curve.back());
    result_.look_seconds += monotonic_seconds() - start_seconds;
    result_.reached = stop_at_error_ > 0.0 && error <= stop_at_error_;
    if (result_.evaluations_at_target >= kEvaluationsInARow) result_.reached = true;
    return result_.reached;
  }

 private:
  void play_greedy_policy() {
    const std::optional<Evaluation> evaluation = greedy_->evaluate(seen_, EvaluationPurpose::kCurve);
    if (!evaluation) return;
    result_.curve.back().greedy_return = evaluation->mean();
    if (!stop_at_return_) return;
    result_.evaluations_at_target = evaluation->mean() >= *stop_at_return_ ? result_.evaluations_at_target + 1 : 0;
  }

  double stop_at_error_;
  int record_points_;
  const LookListener& listener_;
  std::span<const double> q_;
  TabularResult& result_;
  double seconds_before_;  // of a run that goes on
  double total_seconds_before_;
  std::vector<double> seen_;
  std::optional<double> stop_at_return_;
  std::optional<GreedyPolicy> greedy_;
};

class MpiSession;

struct TabularParts {
  const TabularConfiguration& configuration;
  const TabularMode& mode;
  const TransitionTable& table;
  std::span<const TabularTransition> pool;
  const std::atomic<bool>& stop;
  TableStorage& storage;
  TableLooker& looker;
  TabularResult& result;
  MpiSession* session = nullptr;  // where workers are ranks

  bool goes_on() const { return configuration.checkpoint.resumed != nullptr; }
  // Adds up what the workers have counted of their updates.
  void take_counts() const {
    result.updates = 0;
    result.received = 0;
    for (SweepCount& own : storage.counts) {
      result.updates += RelaxedCells::load(own.updates);
      result.received += own.received;
    }
  }
  BootstrapSetting bootstrap() const {
    return {table.actions(), configuration.setting.gamma, configuration.setting.subsets};
  }
};

// Takes the place of a source of sampled transitions where a worker's own agents make them.
struct AgentSource {
  int worker = 0;
};

// Calls `learn` with the run's source of sampled transitions, which is the model or the pool.
template <typename Learn>
void with_samples(const TabularParts& parts, const Learn& learn) {
  const std::uint64_t seed = parts.configuration.setting.seed;
  if (parts.configuration.experience == Experience::kModel) {
    learn(ModelSource<TransitionTable>(parts.table, seed));
  } else {
    learn(PoolSource(parts.pool, seed));
  }
}

// Calls `learn` with such a source, or with an AgentSource if agents make the transitions.
template <typename Learn>
void with_source(const TabularParts& parts, const Learn& learn) {
  if (parts.configuration.experience == Experience::kAgents) {
    learn(AgentSource{});
  } else {
    with_samples(parts, learn);
  }
}

// The loops of the parallel modes, which tabular_cells.cpp chooses from. Each leaves the final table in worker 0's
// storage: the one that all share, the server's, or the average of the workers'. They throw what run_team() throws, and
// std::runtime_error where a rank's messages fail.

// All workers update one table, in sweeps over a partition of its rows.
void run_in_sweeps(const TabularParts& parts);
// One worker updates the table, or several do without locks.
void run_on_one_table(const TabularParts& parts);
// Workers with tables of their own synchronise after equally many updates, at a server or with their neighbours.
void run_in_rounds(const TabularParts& parts);
// A server merges the workers' tables asynchronously, or learns from the experience or the gradients that they send.
void run_with_server(const TabularParts& parts);
// Workers average their tables asynchronously in pairs, in shared memory (parallel/agree/gossip/pair_averaging.hpp).
void run_in_pairs(const TabularParts& parts);
// Asynchronous MPI ranks merge their tables or single cells at serving ranks, or average their tables in pairs.
void run_free_ranks(const TabularParts& parts);
// The threads of a GPU update one table (device/learning/table_steps.hpp). This loop writes its own checkpoints, and
// throws DeviceError.
void run_table_on_gpu(const TabularParts& parts);

}  // namespace prl
