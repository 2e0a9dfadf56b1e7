// Checks the moving of bytes between the host and the device.
#pragma once

#include "benchmarks/gpu/place.hpp"
#include "benchmarks/gpu/report.hpp"

namespace prl::gpu {

// check/transfer/…: what comes back is what went.
void check_transfers(const Place& place, Report& report);

}  // namespace prl::gpu
