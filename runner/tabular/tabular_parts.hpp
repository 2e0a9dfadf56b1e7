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

// These factories let all workers update one table: in sweeps over a partition of its rows, or else alone or without locks.
void run_in_sweeps(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_in_sweeps(const TabularParts& parts, const PoolSource& source);
void run_on_one_table(const TabularParts& parts, const ModelSource<TransitionTable>& source);
void run_on_one_table(const TabularParts& parts, const PoolSource& source);

}  // namespace prl
