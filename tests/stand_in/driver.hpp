// The stand-in for NVIDIA's driver, which the stand-ins for the kernels and for LibTorch's CUDA library share.
//
// A test sets these variables. The product reads none of them.
//   PRL_STAND_IN_GPUS     the number of GPUs in the machine [1]; CUDA_VISIBLE_DEVICES selects among them
//   PRL_STAND_IN_DRIVER   the CUDA version that the driver supports [13000]
//   PRL_STAND_IN_FAULT    the error that cuInit returns [0]; with -1 it aborts, and with -2 it exits with 0
//   PRL_STAND_IN_LOG      a file that gets a line for each of LibTorch's copies: process, GPU, direction and bytes
//   PRL_STAND_IN_GRAPHS   with 1 every capture fails, and with 2 a graph's later replays omit half of its work [0]
//
// An address on the device is the host's address with a bit set, so the host crashes if it reads through one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <vector>

namespace prl::stand_in {

// Starts the driver. Throws std::runtime_error in a process that was forked after that, where CUDA cannot be used.
int visible_gpus();
int driver_version();
void log_copy(const char* direction, std::size_t bytes);

int graph_fault();

// A stream is a number, and 0 is the default one. All work is done when it is launched, also during a capture.
using Launches = std::vector<std::function<void()>>;
// What this thread's capture has got so far; null if it captures nothing.
Launches*& captured_launches();
// Runs `work`. Throws std::runtime_error if a capture is under way and `stream` is the default one.
void launch(std::intptr_t stream, const std::function<void()>& work);

inline constexpr std::uintptr_t kDeviceBit = std::uintptr_t{1} << 55U;

inline bool is_on_device(const void* address) { return (reinterpret_cast<std::uintptr_t>(address) & kDeviceBit) != 0; }

// NOLINTBEGIN(performance-no-int-to-ptr)
template <typename T>
T* device_address(T* address) {
  if (address == nullptr) return nullptr;
  return reinterpret_cast<T*>(reinterpret_cast<std::uintptr_t>(address) | kDeviceBit);
}

template <typename T>
T* host_address(T* address) {
  if (address == nullptr) return nullptr;
  if (!is_on_device(address)) throw std::runtime_error("the stand-in GPU was given an address of the host");
  return reinterpret_cast<T*>(reinterpret_cast<std::uintptr_t>(address) & ~kDeviceBit);
}
// NOLINTEND(performance-no-int-to-ptr)

}  // namespace prl::stand_in
