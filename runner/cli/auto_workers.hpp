// The command line's side of --workers auto: which runs can have it, how many threads they may use, and the summary.
#pragma once

#include <string>

#include "runner/loop/training_run.hpp"

namespace prl {

// Throws UsageError for options that contradict it.
void check_auto_workers(const RunConfiguration& configuration);

// Why another division of the environments could change the result, or '' if it cannot.
std::string why_one_rollout_thread(const RunConfiguration& configuration);

// Gives a valid serial run the most threads that fit the machine and leave its result unchanged.
void allow_most_threads(RunConfiguration& configuration);

void print_chosen_threads(const RunConfiguration& configuration, const TrainingResult& result);

}  // namespace prl
