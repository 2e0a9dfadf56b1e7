// Decides whether a run rescales its actions, where --rescale-actions does not say.
#pragma once

#include "runner/config/run_configuration.hpp"

namespace prl {

// A new policy draws its actions around 0. Where the bounds of a Python environment do not suit that, this opens the
// environment again with rescaled actions. A run that starts from a file does as that file's run did. Throws UsageError
// if the bounds need rescaling and are infinite.
void rescale_actions_if_needed(RunConfiguration& configuration);

}  // namespace prl
