// Keeps DQN's soft target network from standing still. Its presets have intervals that are meant for copies.
#pragma once

#include <string>
#include <vector>

#include "runner/cli/train_options.hpp"

namespace prl {

// Under prl's own presets, a small --tau without an interval moves the target in every update. A resumed run keeps its
// stored tau and interval. Other algorithms are left as they are. Throws UsageError.
void settle_soft_target(const RulePreset& preset, TrainOptions& options, std::vector<std::string>& warnings);

// Warns if a soft target lags behind the network by a large part of the run.
void warn_of_slow_target(RunConfiguration& configuration);

}  // namespace prl
