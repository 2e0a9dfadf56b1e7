// The loop of a training run on worker 0: warm-up rounds, counted rounds, evaluations, what was measured.
#pragma once

#include <atomic>
#include <exception>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/numerics/digest.hpp"
#include "envs/registry.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/loop/accounting.hpp"
#include "runner/loop/diagnostics_log.hpp"
#include "runner/loop/trainer.hpp"

namespace prl {

struct Evaluation {
  std::vector<double> returns;
  std::map<std::string, double> info = {};  // means over the episodes that had the key in their last step
  std::optional<double> ended_at = {};      // in Unix time; checkpoints do not keep it
  std::vector<double> agent_returns = {};   // the mean of each agent of a world; checkpoints do not keep them
  double mean() const;
  double standard_error() const;  // of the mean; 0 for fewer than two episodes
};

// One counted round on the learning curve, or several in a long run (loop/curve_limit.hpp).
struct CurvePoint {
  long steps = 0;        // environment steps so far, all environments together, warm-up included
  double seconds = 0.0;  // of counted rounds so far, evaluation excluded
  long training_episodes = 0;
  double training_return_sum = 0.0;
  long busiest_worker_steps = 0;  // in this round, of the worker that took most
  std::optional<Evaluation> evaluation;
  std::optional<MemberAverage> members;  // where workers hold different parameters: how far they were apart
  long round = 0;                        // the last of them, from 1
};

// When a training episode first had a return above the one that was asked for.
struct FirstEpisodeAbove {
  long steps = 0;        // environment steps so far, warm-up included
  double seconds = 0.0;  // of counted rounds, its own included
};

// How many environments each worker had from a counted round on, where they move.
struct Division {
  long round = 0;  // from 1
  std::vector<int> environments;
};

// The threads that --workers auto used from a counted round on.
struct ThreadChange {
  long round = 0;  // from 1
  long rounds = 0;
  ThreadCounts threads;
};

struct TrainingResult {
  std::vector<RoundSeconds> rounds;            // of each point of the curve
  std::vector<double> worker_collect_seconds;  // sums over counted rounds
  double kernel_seconds = 0.0;                 // of collecting on a GPU, sum over counted rounds
  CommunicationLedger communication;           // counted rounds
  std::vector<CurvePoint> curve;
  std::optional<Evaluation> final_evaluation;
  double evaluate_seconds = 0.0;
  double start_up_seconds = 0.0;
  double total_seconds = 0.0;
  long warmup_steps = 0;       // environment steps of warm-up rounds
  long environment_steps = 0;  // of counted rounds
  long updates = 0;
  long episodes = 0;
  long learners_begun_anew = 0;     // without the averages that they had when the run was kept
  std::map<long, long> lags;        // segments by lag
  std::vector<Division> divisions;  // the first, and those that differ from the one before
  std::optional<FirstEpisodeAbove> first_episode_above;
  std::optional<ReplayCounts> replay;  // of counted rounds; its size at their end
  std::optional<FaultCounts> faults;   // of a run that goes on without workers that die
  std::vector<float> parameters;       // at the end of the run
  std::string parameters_digest;
  bool interrupted = false;
  bool environment_failed = false;  // then the run is interrupted too
  DiagnosticsLog diagnostics;
  // A run that fails in one of these ways is interrupted too, and its parameters are those of the last good round.
  long diverged_round = 0;          // after which they were no longer finite, from 1; 0: none
  std::exception_ptr failure = {};  // what a round has thrown, such as WorkerDied; other workers may be anywhere
  bool learner_lost = false;        // the learner's state no longer goes with those parameters
  // The disagreement of some resumed points also covers the normaliser's statistics (io/migrate.cpp).
  bool disagreement_includes_statistics = false;
  TimedWindow window;  // checkpoints do not keep it
  std::vector<LagBoundCounts> lag_bound = {};  // by worker, over the counted rounds that had a bound
  std::vector<ThreadChange> thread_changes = {};
  std::optional<Evaluation> agent_evaluation = {};  // the latest one that has each agent's return

  long counted_rounds() const { return curve.empty() ? static_cast<long>(rounds.size()) : curve.back().round; }
  RoundSeconds sum() const;
  // Steps of counted rounds by their seconds; 0 before the first.
  double steps_per_second() const;
};

// Where a run begins: at its first round, or after those that another process did and measured.
struct RunStart {
  long rounds_done = 0;  // warm-up rounds included
  TrainingResult so_far;
};

// Called after every round with what is known so far; `rounds_done` counts warm-up rounds too.
using RoundListener = std::function<void(long rounds_done, const TrainingResult& so_far)>;

using EvaluationListener = std::function<void(const Evaluation& evaluation, std::span<const float> parameters)>;

// Runs all rounds, or as many as finish before `stop` is set or the run fails. The result says how it ended.
TrainingResult run_to_any_end(const RunConfiguration& configuration, const NetworkLayout& layout,
                              const EnvironmentEntry& environment, Trainer& trainer, const std::atomic<bool>& stop,
                              const RoundListener& listener, const EvaluationListener& evaluated, RunStart start);

// In one line, why the run failed; empty if it did not.
std::string why_failed(const RunConfiguration& configuration, const EnvironmentEntry& environment,
                       const TrainingResult& result);

bool all_finite(std::span<const float> parameters);

}  // namespace prl
