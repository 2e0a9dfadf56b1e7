// What the driver, the kernels and LibTorch say about this machine's GPUs, as `prl list` reports it.
#pragma once

#include "runner/io/run_record.hpp"

namespace prl {

// Each of the three is asked in a child process. Its crash or hang becomes the reason why it cannot use a GPU.
Json survey_gpus();

}  // namespace prl
