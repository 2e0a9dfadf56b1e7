// How a run's learner threads share its updates.
#pragma once

#include <string_view>

#include "parallel/agree/thread_update.hpp"
#include "runner/config/run_configuration.hpp"

namespace prl {

// Returns why several threads cannot share the passes of one network, or '' if they can.
std::string_view why_passes_are_whole(const RunConfiguration& configuration);

// Whether each of that many threads can have the same number of whole networks and shards.
bool can_share_whole_passes(const RunConfiguration& configuration, int threads);

// Divides the threads into groups with networks and shards of their own, since such groups exchange the least data.
UpdateThreads update_threads_of(const RunConfiguration& configuration, int threads);

}  // namespace prl
