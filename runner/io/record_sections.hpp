// The sections of a record that say where a run ran, and where its time went.
#pragma once

#include <functional>

#include "runner/io/run_record.hpp"
#include "runner/loop/accounting.hpp"

namespace prl {

// What a record says of the usable cores beyond their number.

// Adds `sockets`, `cache_groups` and `cores_by_kind` to a record's machine, and `cpu_quota` where there is one.
void add_core_layout(Json& machine);

// The hosts that a run used, for its record.

// Adds the field `hosts` to the record, and for an MPI run the field `ranks`. Hosts are named host0, host1 and so on.
void add_placement(Json& record, bool with_ranks);

bool ranks_span_hosts();

// Whether the ranks of some host have more busy threads than it has physical cores. Another host's idle cores do not
// help them.
bool overloads_a_host(const std::function<int(int rank)>& busy_threads);

// The field `gpu` of a run's record: the GPU of worker 0's process, its arithmetic and memory, and the learner.

// The run must have --collect gpu or --device cuda. The device's fields are null where the CPU took its place.
Json gpu_record_json(const RunConfiguration& configuration, const TrainingResult& result);

// The device of a tabular run with --collect gpu.
Json table_gpu_record_json(GpuKernels kernels);

// The object `accounting` of a training run's record.

Json accounting_json(const Accounting& accounting);

}  // namespace prl
