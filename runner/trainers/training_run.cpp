#include "runner/trainers/training_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <numeric>
#include <stdexcept>
#include <thread>

#include "parallel/collect/collector.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/worker_died.hpp"
#include "runner/io/curve_limit.hpp"

namespace prl {
namespace {

// Evaluations draw from seeds of their own: the same start states at every point of a run's curve, others for the final
// evaluation, so that it is not the set the curve was watched on.
constexpr std::uint64_t kCurveEvaluationSalt = 0x5bd1e995;
constexpr std::uint64_t kFinalEvaluationSalt = 0x9e3779b9;

Evaluation evaluate(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment,
                    std::span<const float> parameters, int episodes, std::uint64_t salt,
                    const std::atomic<bool>& stop) {
  const int parts = std::min(c.evaluation.threads, episodes);
  Evaluation evaluation{std::vector<double>(static_cast<std::size_t>(episodes))};
  std::atomic<bool> stopped{false};
  const auto evaluate_part = [&](int part) {
    const EnvironmentRange range = environments_of(part, parts, episodes);
    const std::vector<double> returns = environment.evaluate(layout, parameters.data(), {range.first, range.count},
                                                             c.seed ^ salt, c.evaluation.action, stop);
    if (returns.empty()) stopped.store(true);
    std::copy(returns.begin(), returns.end(), evaluation.returns.begin() + range.first);
  };
  {
    // Threads of its own: those of a pool would go on looking for work beside the round that comes next.
    std::vector<std::jthread> threads;
    for (int part = 1; part < parts; ++part) {
      threads.emplace_back([&evaluate_part, part] {
        leave_core_share();  // which is this worker's, while the others wait
        evaluate_part(part);
      });
    }
    evaluate_part(0);
  }
  if (stopped.load()) evaluation.returns.clear();
  return evaluation;
}

void take_round(long round, const RoundOutcome& outcome, TrainingResult& result) {
  result.rounds.push_back(outcome.seconds);
  // A run that goes on may have other workers than it began with.
  result.worker_collect_seconds.resize(
      std::max(result.worker_collect_seconds.size(), outcome.worker_collect_seconds.size()), 0.0);
  for (std::size_t w = 0; w < outcome.worker_collect_seconds.size(); ++w) {
    result.worker_collect_seconds[w] += outcome.worker_collect_seconds[w];
  }
  result.kernel_seconds += outcome.kernel_seconds;
  result.episodes += outcome.training_episodes;
  result.environment_steps += outcome.environment_steps;
  for (const long lag : outcome.lags) ++result.lags[lag];
  const bool moved = result.divisions.empty() || result.divisions.back().environments != outcome.worker_environments;
  if (!outcome.worker_environments.empty() && moved) {
    result.divisions.push_back({round, outcome.worker_environments});
  }
}

// What went through the replay since it had counted `before`.
std::optional<ReplayCounts> replay_since(const std::optional<ReplayCounts>& before, const RoundRunner& rounds) {
  std::optional<ReplayCounts> counts = rounds.replay_counts();
  if (!counts) return counts;
  counts->added -= before->added;
  counts->sampled -= before->sampled;
  return counts;
}

// What it had counted before, where `counted` of `now` came since.
ReplayCounts counts_before(const ReplayCounts& now, const ReplayCounts& counted) {
  return {now.added - counted.added, now.sampled - counted.sampled, now.size};
}

// With what the run had counted before it went on.
std::optional<FaultCounts> faults_since(const std::optional<FaultCounts>& before, const RoundRunner& rounds) {
  std::optional<FaultCounts> counts = rounds.faults();
  if (!counts) return before;
  if (before) counts->add(*before);
  return counts;
}

// A simulator that was replaced counts like a worker: each has lost the segment that it was collecting.
void count_replaced_simulators(long replaced, std::optional<FaultCounts>& faults) {
  if (replaced == 0) return;
  if (!faults) faults.emplace();
  faults->add({.ended = replaced, .replaced = replaced, .segments_begun = replaced, .segments_lost = replaced});
}

long busiest(const std::vector<long>& worker_steps) {
  return *std::max_element(worker_steps.begin(), worker_steps.end());
}

// Throws std::runtime_error once a parameter is infinite or no number, which no later round can mend.
void check_finite(std::span<const float> parameters, long round) {
  if (std::all_of(parameters.begin(), parameters.end(), [](float value) { return std::isfinite(value); })) return;
  throw std::runtime_error(
      fmt::format("parameters are no longer finite after round {}: lower --learning-rate, or limit "
                  "--max-gradient-norm",
                  round));
}

// Workers wait for as many rounds as the run has: they learn that it ends before.
void dismiss_workers(RoundRunner& rounds) {
  const std::atomic<bool> stop{true};
  RoundOutcome outcome;
  try {
    rounds.run_round(stop, outcome);
  } catch (const WorkerDied&) {
    // The run is complete without it.
  }
}

}  // namespace

double Evaluation::mean() const {
  return returns.empty() ? 0.0
                         : std::accumulate(returns.begin(), returns.end(), 0.0) / static_cast<double>(returns.size());
}

double Evaluation::standard_error() const {
  const auto count = static_cast<double>(returns.size());
  if (count < 2.0) return 0.0;
  const double centre = mean();
  double squares = 0.0;
  for (const double value : returns) squares += (value - centre) * (value - centre);
  return std::sqrt(squares / (count - 1.0) / count);
}

RoundSeconds TrainingResult::sum() const {
  RoundSeconds sum;
  for (const RoundSeconds& round : rounds) sum.add(round);
  return sum;
}

double TrainingResult::steps_per_second() const {
  const double seconds = sum().total();
  return seconds > 0.0 ? static_cast<double>(environment_steps) / seconds : 0.0;
}

TrainingResult run_training(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment,
                            RoundRunner& rounds, const std::atomic<bool>& stop, const RoundListener& listener,
                            RunStart start) {
  TrainingResult result = std::move(start.so_far);
  const CommunicationLedger communication_before = result.communication;
  std::optional<FaultCounts> faults_before = result.faults;
  const double seconds_before = result.total_seconds;
  const double begin = monotonic_seconds();
  const long all_rounds = c.warmup_rounds + c.rounds_to_run();
  std::optional<ReplayCounts> replay_before = rounds.replay_counts();
  if (start.rounds_done > c.warmup_rounds && result.replay) {
    replay_before = counts_before(*replay_before, *result.replay);
  } else {
    result.replay = replay_before;
  }
  RoundSeconds counted_seconds = result.sum();
  const auto evaluate_point = [&](CurvePoint& point) {
    rounds.pause();
    const double evaluation_begin = monotonic_seconds();
    point.evaluation =
        evaluate(c, layout, environment, rounds.parameters(), c.evaluation.episodes, kCurveEvaluationSalt, stop);
    result.evaluate_seconds += monotonic_seconds() - evaluation_begin;
    if (point.evaluation->returns.empty()) point.evaluation.reset();
    result.environment_failed = !point.evaluation && !stop.load();
  };
  // The run was stopped during this evaluation.
  if (c.evaluates_after(start.rounds_done - 1) && !result.curve.empty() && !result.curve.back().evaluation) {
    evaluate_point(result.curve.back());
  }
  bool given_up = false;
  long rounds_done = start.rounds_done;
  for (long round = start.rounds_done; round < all_rounds && !result.environment_failed; ++round) {
    if (round == c.warmup_rounds || round == start.rounds_done) rounds.reset_communication();
    if (round == c.warmup_rounds) replay_before = rounds.replay_counts();
    rounds.charge_step_cost(c.pays_step_cost(round));
    // Begun after a stop as well: it ends at once, and workers that were in it already learn of the stop.
    RoundOutcome outcome;
    if (!rounds.run_round(stop, outcome)) {
      given_up = true;
      result.environment_failed = !stop.load();
      break;
    }
    check_finite(rounds.parameters(), round + 1);
    count_replaced_simulators(outcome.simulators_replaced, faults_before);
    const long counted = round - c.warmup_rounds;
    const long steps_before = result.warmup_steps + result.environment_steps;
    if (counted < 0) result.warmup_steps += outcome.environment_steps;
    if (counted >= 0) {
      take_round(counted + 1, outcome, result);
      counted_seconds.add(outcome.seconds);
      result.updates += rounds.updates_of_round();
      result.replay = replay_since(replay_before, rounds);
      result.communication = communication_before;
      result.communication.add(rounds.communication());
      CurvePoint point{result.warmup_steps + result.environment_steps,
                       counted_seconds.total(),
                       outcome.training_episodes,
                       outcome.training_return_sum,
                       busiest(outcome.worker_steps),
                       std::nullopt,
                       outcome.members,
                       counted + 1};
      if (DiagnosticsLog::due(counted + 1, c.rounds))
        result.diagnostics.add(counted + 1, point.steps, rounds.diagnostics());
      if (c.evaluates_after(round)) evaluate_point(point);
      result.curve.push_back(std::move(point));
      limit_curve(result, c.record_points);
    }
    if (outcome.steps_to_solved && !result.first_episode_above) {
      result.first_episode_above = {steps_before + *outcome.steps_to_solved, counted_seconds.total()};
    }
    result.total_seconds = seconds_before + monotonic_seconds() - begin;
    result.faults = faults_since(faults_before, rounds);
    listener(round + 1, result);
    rounds_done = round + 1;
  }
  result.interrupted = stop.load() || result.environment_failed;
  if (!result.interrupted) rounds.pause();  // of a run that is cut short the workers would go on
  if (c.evaluation.final_episodes > 0 && !result.interrupted) {
    const double evaluation_begin = monotonic_seconds();
    result.final_evaluation =
        evaluate(c, layout, environment, rounds.parameters(), c.evaluation.final_episodes, kFinalEvaluationSalt, stop);
    result.evaluate_seconds += monotonic_seconds() - evaluation_begin;
    if (result.final_evaluation->returns.empty()) result.final_evaluation.reset();
    result.environment_failed = !result.final_evaluation && !stop.load();
  }
  result.interrupted = stop.load() || result.environment_failed;
  result.faults = faults_since(faults_before, rounds);
  const std::span<const float> parameters = rounds.parameters();
  result.parameters.assign(parameters.begin(), parameters.end());
  result.parameters_digest = digest_of(parameters);
  result.total_seconds = seconds_before + monotonic_seconds() - begin;
  const bool whole = rounds_done == c.warmup_rounds + c.rounds;
  if (!whole && !given_up) dismiss_workers(rounds);
  return result;
}

std::string digest_of(std::span<const float> parameters) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const float parameter : parameters) {
    std::uint32_t bits = 0;
    std::memcpy(&bits, &parameter, sizeof bits);
    for (int byte = 0; byte < 4; ++byte) {
      hash ^= (bits >> (8 * byte)) & 0xffU;
      hash *= 0x100000001b3ULL;
    }
  }
  return fmt::format("{:016x}", hash);
}

}  // namespace prl
