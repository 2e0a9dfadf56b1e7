// A block of threads that work together, in phases: every thread runs a phase before any begins the next. A kernel with
// barriers is one function of such a block, written once; on the device a phase ends with __syncthreads()
// (device/platform/cuda_block.cuh), here the threads of a phase run one after the other, in either order: a phase whose threads
// need each other's results gives other bits backwards than forwards.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "device/platform/device_limits.hpp"
#include "device/platform/host_warp.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

// `Own` is what a thread keeps from phase to phase, in registers on the device.
template <typename Own>
class HostBlock {
 public:
  // Memory starts as NaNs or, backwards, as large numbers, so a read of what was never written changes the result.
  // Throws SharedMemoryError where some supported device has less.
  HostBlock(std::int32_t block, std::int32_t threads, std::size_t shared_bytes, ThreadOrder order)
      : block_(block),
        order_(order),
        own_(static_cast<std::size_t>(threads)),
        shared_(shared_bytes, order == ThreadOrder::kForwards ? std::byte{0xFF} : std::byte{0x4B}) {
    if (shared_bytes > kLeastSharedBytes) refuse_shared_memory(shared_bytes);
  }

  // Memory that all threads of the block see, from a multiple of 16 bytes on.
  void* shared() { return shared_.data(); }

  // work(ThreadIndex, Own&) by every thread.
  template <typename Work>
  void phase(const Work& work) {
    const auto threads = static_cast<std::int32_t>(own_.size());
    for (std::int32_t n = 0; n < threads; ++n) {
      const std::int32_t thread = in_order(order_, n, threads);
      work(ThreadIndex{block_, thread, threads}, own_[static_cast<std::size_t>(thread)]);
    }
  }

  // work(HostWarp<Own>&) by every warp; a phase.
  template <typename Work>
  void warp_phase(const Work& work) {
    const auto warps = static_cast<std::int32_t>(own_.size()) / kWarpLanes;
    for (std::int32_t n = 0; n < warps; ++n) {
      const std::int32_t number = in_order(order_, n, warps);
      HostWarp<Own> warp(number, own_.data() + number * kWarpLanes, order_);
      work(warp);
    }
  }

  // Whether ask(const Own&) holds for some thread; a phase.
  template <typename Ask>
  bool any(const Ask& ask) {
    bool found = false;
    for (const Own& own : own_) found = found | ask(own);
    return found;
  }

 private:
  std::int32_t block_;
  ThreadOrder order_;
  std::vector<Own> own_;
  std::vector<std::byte> shared_;
};

}  // namespace prl
