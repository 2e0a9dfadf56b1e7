#include "runner/loop/target_return.hpp"

#include <fmt/format.h>

#include <string>

namespace prl {

const CurvePoint* point_that_holds_target(const RunConfiguration& configuration, const std::vector<CurvePoint>& curve) {
  const EvaluationSetting& setting = configuration.evaluation;
  if (!setting.stop_at_return) return nullptr;
  const CurvePoint* last = nullptr;
  int reached = 0;
  for (auto point = curve.rbegin(); point != curve.rend(); ++point) {
    const std::optional<Evaluation>& evaluation = point->evaluation;
    const bool planned = point->round % setting.every_rounds == 0 || point->round == configuration.rounds;
    if (!evaluation || !planned) continue;
    if (!(evaluation->mean() >= *setting.stop_at_return)) return nullptr;
    if (last == nullptr) last = &*point;
    if (++reached == kEvaluationsInARow) return last;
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
  std::string remedy = "more --steps";
  if (rounds >= kEvaluationsInARow)
    remedy += fmt::format(", or --evaluate-every {} or less", rounds / kEvaluationsInARow);
  configuration.warnings.push_back(
      fmt::format("--stop-at-return needs {} evaluations in a row, and this run makes only {}, because "
                  "--evaluate-every {} counts rounds, not steps, and the run has {} of them: give {}",
                  kEvaluationsInARow, evaluations, every, rounds, remedy));
}

}  // namespace prl
