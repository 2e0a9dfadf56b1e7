// What a run tells its user about the policy lag and its bound.
#pragma once

#include <optional>
#include <string>

#include "runner/loop/training_run.hpp"

namespace prl {

// Prints the summary's lines on the lag, if the run has a bound or could have a correction.
void print_lag(const RunConfiguration& configuration, const TrainingResult& result);

// A warning that names the asynchronous workers that the run hardly learns from, if there are any. They are either much
// slower than the others, or --on-max-lag drop has discarded nearly all of their steps.
std::optional<std::string> starvation_warning(const RunConfiguration& configuration, const TrainingResult& so_far,
                                              bool run_has_ended);

}  // namespace prl
