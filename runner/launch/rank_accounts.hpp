// Brings the time accounts of all MPI ranks to rank 0, once, after the run. No ledger counts these messages.
#pragma once

#include <optional>
#include <vector>

#include "core/accounting/run_accounts.hpp"

namespace prl {

class MpiSession;

// Collective. Every rank cuts rank 0's timed span out of its accounts and sends the result.
void gather_accounts(const MpiSession& session);

// On rank 0, hands over what was gathered. Returns nothing if there was no gathering, or a rank had no accounts.
std::optional<std::vector<ThreadTimes>> take_gathered_accounts();

}  // namespace prl
