#include "runner/loop/target_return.hpp"

#include <fmt/format.h>

#include <string>

namespace prl {
namespace {

bool is_planned(const RunConfiguration& c, const CurvePoint& point) {
  return point.round % c.evaluation.every_rounds == 0 || point.round == c.rounds;
}

// A resumed run with a lower target may have held it long before its last evaluations.
const CurvePoint* end_of_first_streak(const RunConfiguration& c, const std::vector<CurvePoint>& curve, double target) {
  int reached = 0;
  for (const CurvePoint& point : curve) {
    if (!is_planned(c, point)) continue;
    reached = point.evaluation && point.evaluation->mean() >= target ? reached + 1 : 0;
    if (reached == kEvaluationsInARow) return &point;
  }
  return nullptr;
}

}  // namespace

const CurvePoint* point_that_holds_target(const RunConfiguration& configuration, const std::vector<CurvePoint>& curve) {
  const EvaluationSetting& setting = configuration.evaluation;
  if (!setting.stop_at_return) return nullptr;
  int reached = 0;
  for (auto point = curve.rbegin(); point != curve.rend(); ++point) {
    const std::optional<Evaluation>& evaluation = point->evaluation;
    if (!is_planned(configuration, *point)) continue;
    if (!evaluation || !(evaluation->mean() >= *setting.stop_at_return)) return nullptr;
    if (++reached == kEvaluationsInARow) return end_of_first_streak(configuration, curve, *setting.stop_at_return);
  }
  return nullptr;
}

void warn_of_too_few_evaluations(RunConfiguration& configuration) {
  if (!configuration.evaluation.stop_at_return) return;
  const long rounds = configuration.rounds;
  const int every = configuration.evaluation.every_rounds;
  // The last round is always evaluated.
  const long evaluations = (rounds - 1) / every + 1;
  if (evaluations >= kEvaluationsInARow) return;
  std::string advice = fmt::format("give more --steps, for at least {} rounds", (kEvaluationsInARow - 1L) * every + 1);
  if (rounds >= kEvaluationsInARow) advice += fmt::format(", or --evaluate-every {}", rounds / kEvaluationsInARow);
  if (every > rounds) advice += "; --evaluate-every counts rounds, not steps";
  configuration.warnings.push_back(
      fmt::format("--stop-at-return needs {} evaluations in a row, and --evaluate-every {} makes only {} in a run that "
                  "ends with round {}: {}",
                  kEvaluationsInARow, every, evaluations, rounds, advice));
}

}  // namespace prl
