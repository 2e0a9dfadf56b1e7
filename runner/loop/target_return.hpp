// The rule of --stop-at-return: a target is held once several evaluations in a row have reached it.
#pragma once

#include <vector>

#include "runner/config/run_configuration.hpp"
#include "runner/loop/training_run.hpp"

namespace prl {

// `prl advise` and the studies count the same number.
inline constexpr int kEvaluationsInARow = 5;

// The point of the last of those evaluations, or null if the run has no target or does not hold it. An evaluation that
// was made only because the run was cut is passed over, so a resumed run stops where the uncut one does.
const CurvePoint* point_that_holds_target(const RunConfiguration& configuration, const std::vector<CurvePoint>& curve);

// Adds a warning to the configuration if the run has too few evaluations to hold its target.
void warn_of_too_few_evaluations(RunConfiguration& configuration);

}  // namespace prl
