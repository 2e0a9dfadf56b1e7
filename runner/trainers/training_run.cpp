#include "runner/trainers/training_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <stdexcept>

#include "parallel/transport/worker_died.hpp"
#include "runner/io/curve_limit.hpp"
#include "runner/trainers/run_evaluation.hpp"
#include "runner/trainers/run_statistics.hpp"

namespace prl {
namespace {

// Throws std::runtime_error once a parameter is infinite or no number, which no later round can mend.
void check_finite(std::span<const float> parameters, long round) {
  if (std::all_of(parameters.begin(), parameters.end(), [](float value) { return std::isfinite(value); })) return;
  throw std::runtime_error(
      fmt::format("parameters are no longer finite after round {}: lower --learning-rate, or limit "
                  "--max-gradient-norm",
                  round));
}

// As `prl advise` and the studies count it.
bool holds(const std::vector<CurvePoint>& curve, double target) {
  constexpr int kInARow = 5;
  int reached = 0;
  for (auto point = curve.rbegin(); point != curve.rend() && reached < kInARow; ++point) {
    if (!point->evaluation) continue;
    if (!(point->evaluation->mean() >= target)) break;
    ++reached;
  }
  return reached == kInARow;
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

TrainingResult run_training(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment,
                            RoundRunner& rounds, const std::atomic<bool>& stop, const RoundListener& listener,
                            RunStart start) {
  TrainingResult result = std::move(start.so_far);
  RunStatistics statistics(c, rounds, result, start.rounds_done);
  const auto evaluate = [&](EvaluationPurpose purpose) {
    const TraceSpan span(Activity::kEvaluate);
    const double begin = monotonic_seconds();
    std::optional<Evaluation> evaluation = evaluate_run(c, layout, environment, rounds.parameters(), purpose, stop);
    result.evaluate_seconds += monotonic_seconds() - begin;
    result.environment_failed = !evaluation && !stop.load();
    return evaluation;
  };
  const auto evaluate_if_due = [&](long round) {
    if (!c.evaluates_after(round) || result.curve.empty() || result.curve.back().evaluation) return;
    rounds.pause();
    result.curve.back().evaluation = evaluate(EvaluationPurpose::kCurve);
  };
  evaluate_if_due(start.rounds_done - 1);  // the run may have been stopped during it
  bool given_up = false;
  long rounds_done = start.rounds_done;
  while (rounds_done < c.warmup_rounds + c.rounds_to_run() && !result.environment_failed) {
    const long round = rounds_done;
    statistics.before_round(round);
    rounds.charge_step_cost(c.pays_step_cost(round));
    // Begun after a stop as well: it ends at once, and workers that were in it already learn of the stop.
    RoundOutcome outcome;
    if (!rounds.run_round(stop, outcome)) {
      given_up = true;
      result.environment_failed = !stop.load();
      break;
    }
    check_finite(rounds.parameters(), round + 1);
    statistics.after_round(round, outcome);
    evaluate_if_due(round);
    limit_curve(result, c.record_points);
    statistics.refresh();
    listener(++rounds_done, result);
    const std::optional<double>& target = c.evaluation.stop_at_return;
    if (target && c.evaluates_after(round) && holds(result.curve, *target)) break;
  }
  if (!stop.load() && !result.environment_failed) {
    rounds.pause();  // of a run that is cut short the workers would go on
    if (c.evaluation.final_episodes > 0) result.final_evaluation = evaluate(EvaluationPurpose::kFinal);
  }
  result.interrupted = stop.load() || result.environment_failed;
  const std::span<const float> parameters = rounds.parameters();
  result.parameters.assign(parameters.begin(), parameters.end());
  result.parameters_digest = digest_of(parameters);
  statistics.refresh();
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
