#include "runner/cli/replay_check.hpp"

#include <algorithm>

#include "runner/process/interrupt.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {

ReplayFindings check_replay(const std::shared_ptr<PythonHost>& describing, const EnvironmentEntry& environment,
                            const EnvironmentOptions& options, bool beside_another, bool tries_spare) {
  if (describing == nullptr || !is_python_environment(environment.info().name) || !options.replay_check) return {};
  // The other ranks describe the spaces meanwhile, and hold the numbers in between.
  const ReplayRequest request{beside_another, std::max(1, launched_ranks()), tries_spare, options.timeout_seconds};
  return check_replay(*describing, request, *environment.warnings(), stop_requested());
}

}  // namespace prl
