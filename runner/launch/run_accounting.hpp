// Starts the time accounts of a run's threads, and joins them once its workers have ended.
#pragma once

#include <optional>

#include "runner/config/run_configuration.hpp"
#include "runner/loop/accounting.hpp"

namespace prl {

class MpiSession;

// All MPI ranks call this after the run. Each cuts rank 0's timed span out of its accounts, and sends that to rank 0.
void gather_accounts(const MpiSession& session);

// Every rank of the run calls this before with_trainer().
void begin_accounting(const RunConfiguration& configuration);

// Worker 0 calls this after with_trainer(). Returns nothing if the window is empty or a thread's account is missing.
std::optional<Accounting> finish_accounting(const RunConfiguration& configuration, const TimedWindow& window);

}  // namespace prl
