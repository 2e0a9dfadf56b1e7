// What a run's summary says about the limit of its learner's threads.
#pragma once

#include "runner/config/run_configuration.hpp"

namespace prl {

// Prints why each network is left to one thread, if that is so and the run has asked for several learner threads.
void print_learner_limit(const RunConfiguration& configuration);

}  // namespace prl
