// The hosts that a run used, for its record.
#pragma once

#include <functional>

#include "runner/io/run_record.hpp"

namespace prl {

// Adds the field `hosts` to the record, and for an MPI run the field `ranks`. Hosts are named host0, host1 and so on.
void add_placement(Json& record, bool with_ranks);

bool ranks_span_hosts();

// Whether the ranks of some host have more busy threads than it has physical cores. Another host's idle cores do not
// help them.
bool overloads_a_host(const std::function<int(int rank)>& busy_threads);

}  // namespace prl
