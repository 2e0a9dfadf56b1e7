// The device's form of device/platform/host_place.hpp: launches in order on the default stream, timed by its events.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "device/platform/cuda_block.cuh"
#include "device/platform/cuda_check.cuh"

namespace prl {

inline constexpr std::int32_t kCudaPlaceThreads = 128;

template <typename Body>
__global__ void __launch_bounds__(kCudaPlaceThreads) threads_kernel(const __grid_constant__ Body body) {
  body(this_thread());
}

template <typename Body>
__global__ void __launch_bounds__(kCudaPlaceThreads) blocks_kernel(const __grid_constant__ Body body) {
  extern __shared__ __align__(16) unsigned char shared[];
  CudaBlock<typename Body::Own> block(shared);
  body.run(block);
}

class CudaPlace {
 public:
  // `count` elements, zeroed.
  template <typename T>
  class Buffer {
   public:
    explicit Buffer(std::size_t count) : elements_(count) {
      check_cuda(cudaMemset(elements_.data(), 0, count * sizeof(T)), "clearing its memory");
    }
    T* data() { return elements_.data(); }
    std::vector<T> to_host() const {
      std::vector<T> copy(elements_.size());
      elements_.copy_to(copy.data());
      return copy;
    }
    void from_host(const T* elements) { elements_.copy_from(elements); }

   private:
    DeviceBuffer<T> elements_;
  };

  CudaPlace() {
    const CudaDeviceAnswer answer = find_cuda_device();
    if (!answer.device) throw DeviceError(answer.reason);
    multiprocessors_ = answer.device->multiprocessors;
  }

  // As many as run at the same time where a block takes all of a multiprocessor's shared memory.
  std::int32_t most_blocks() const { return multiprocessors_; }

  template <typename Body>
  void for_threads(std::int64_t count, const Body& body) const {
    threads_kernel<<<covering_blocks(count, kCudaPlaceThreads), kCudaPlaceThreads>>>(body);
  }

  template <typename Body>
  void for_blocks(std::int32_t blocks, std::size_t shared_bytes, const Body& body) const {
    ask_for_shared_memory(blocks_kernel<Body>, shared_bytes);
    blocks_kernel<<<blocks, kCudaPlaceThreads, shared_bytes>>>(body);
  }

  void start() const { timer_.start(); }
  double stop() const { return timer_.stop(); }

 private:
  std::int32_t multiprocessors_ = 1;
  DeviceTimer timer_;
};

}  // namespace prl
