// The field `gpu` of a run's record: the GPU of worker 0's process, its arithmetic and memory, and the learner.
#pragma once

#include "runner/io/run_record.hpp"

namespace prl {

// The run must have --collect gpu or --device cuda. The device's fields are null where the CPU took its place.
Json gpu_record_json(const RunConfiguration& configuration, const TrainingResult& result);

// The device of a tabular run with --collect gpu.
Json table_gpu_record_json(GpuKernels kernels);

}  // namespace prl
