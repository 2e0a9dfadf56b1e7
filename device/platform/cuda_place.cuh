// The device's form of device/platform/host_place.hpp: launches on the default stream are timed by its events.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/rollouts/resident_rollouts.hpp"
#include "device/platform/cuda_block.cuh"
#include "device/platform/cuda_check.cuh"

namespace prl {

// How many blocks a multiprocessor should hold, which bounds their registers.
template <typename Body>
PRL_HOST_DEVICE constexpr std::int32_t blocks_at_once() {
  if constexpr (requires { Body::kBlocksAtOnce; }) {
    return Body::kBlocksAtOnce;
  } else {
    return kResidentBlocks;
  }
}

template <typename Body>
__global__ void __launch_bounds__(kBlockThreads) threads_kernel(const __grid_constant__ Body body) {
  body(this_thread());
}

template <typename Body>
__global__ void __launch_bounds__(threads_of_block<Body>(), blocks_at_once<Body>())
    blocks_kernel(const __grid_constant__ Body body) {
  extern __shared__ __align__(16) unsigned char shared[];
  CudaBlock<typename Body::Own> block(shared);
  body.run(block);
}

class CudaPlace {
 public:
  static constexpr bool kIsDevice = true;

  // `count` elements, zeroed.
  template <typename T>
  class Buffer {
   public:
    explicit Buffer(std::size_t count) : elements_(count) {
      if (count > 0) check_cuda(cudaMemset(elements_.data(), 0, count * sizeof(T)), "clearing its memory");
    }
    T* data() { return elements_.data(); }
    std::vector<T> to_host() const {
      std::vector<T> copy(elements_.size());
      elements_.copy_to(copy.data());
      return copy;
    }
    T* on_host() {
      if (!pinned_) pinned_.emplace(elements_.size());
      elements_.copy_to(pinned_->data());
      return pinned_->data();
    }
    void from_host(const T* elements) { elements_.copy_from(elements); }

   private:
    DeviceBuffer<T> elements_;
    std::optional<PinnedBuffer<T>> pinned_;
  };

  CudaPlace() {
    const CudaDeviceAnswer answer = find_cuda_device();
    if (!answer.device) throw DeviceError(answer.reason);
    const auto fitting = static_cast<std::int32_t>(answer.device->multiprocessor_shared_bytes / kResidentBlockBytes);
    most_blocks_ = answer.device->multiprocessors * std::clamp(fitting, 1, kResidentBlocks);
  }

  // As many as run at the same time on this device.
  std::int32_t most_blocks() const { return most_blocks_; }

  template <typename Body>
  void for_threads(std::int64_t count, const Body& body, DeviceStream stream = nullptr) const {
    threads_kernel<<<covering_blocks(count, kBlockThreads), kBlockThreads, 0, static_cast<cudaStream_t>(stream)>>>(
        body);
    check_cuda(cudaGetLastError(), "launching a kernel");
  }

  template <typename Body>
  static void require_shared_memory(std::size_t bytes) {
    ask_for_shared_memory(blocks_kernel<Body>, bytes);
  }

  template <typename Body>
  void for_blocks(std::int32_t blocks, std::size_t shared_bytes, const Body& body,
                  DeviceStream stream = nullptr) const {
    require_shared_memory<Body>(shared_bytes);
    blocks_kernel<<<blocks, threads_of_block<Body>(), shared_bytes, static_cast<cudaStream_t>(stream)>>>(body);
    check_cuda(cudaGetLastError(), "launching a kernel");
  }

  void start() const { timer_.start(); }
  double stop() const { return timer_.stop(); }

 private:
  std::int32_t most_blocks_ = 1;
  DeviceTimer timer_;
};

}  // namespace prl
