// The limits that every supported GPU sets a kernel. The kernels' CPU versions enforce them, so that tests find what
// would fail on a device.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "device/platform/cuda_device.hpp"

namespace prl {

// Shared memory of a block on compute capability 7.5, which has the least.
inline constexpr std::size_t kLeastSharedBytes = std::size_t{64} << 10U;

// Kernels of 128 threads keep to 128 registers and this much shared memory, so that an A100's multiprocessor holds four
// blocks: 512 of its 2,048 threads. The driver reserves another KiB for each block.
inline constexpr std::int32_t kResidentBlocks = 4;
inline constexpr std::size_t kResidentBlockBytes = std::size_t{40} << 10U;

[[noreturn]] inline void refuse_shared_memory(std::size_t bytes) {
  throw SharedMemoryError("a kernel needs " + std::to_string(bytes) +
                          " bytes of shared memory for a block, which is more than this GPU has: train on the CPU");
}

// A GPU faults on a 16-byte access at an address that is not a multiple of 16.
inline void require_quad_alignment(const void* address) {
  if (reinterpret_cast<std::uintptr_t>(address) % 16 != 0) throw DeviceError("GPU: misaligned address");
}

}  // namespace prl
