// Where kernels are launched: on the host, thread after thread. On a device it is device/platform/cuda_place.cuh.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/rollouts/resident_rollouts.hpp"
#include "device/platform/host_block.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

class HostPlace {
 public:
  static constexpr bool kIsDevice = false;

  // `count` elements, zeroed.
  template <typename T>
  class Buffer {
   public:
    explicit Buffer(std::size_t count) : elements_(count) {}
    T* data() { return elements_.data(); }
    std::vector<T> to_host() const { return elements_; }
    // The elements where the host can read them, until the next call or launch.
    T* on_host() { return data(); }
    void from_host(const T* elements) { elements_.assign(elements, elements + elements_.size()); }

   private:
    std::vector<T> elements_;
  };

  explicit HostPlace(ThreadOrder order) : order_(order) {}

  static constexpr std::int32_t most_blocks() { return 4; }

  // body(ThreadIndex) for at least `count` threads.
  template <typename Body>
  void for_threads(std::int64_t count, const Body& body, DeviceStream /*stream*/ = nullptr) const {
    for_each_thread(covering_blocks(count, kBlockThreads), kBlockThreads, body, order_);
  }

  // Throws the SharedMemoryError that for_blocks() would.
  template <typename Body>
  static void require_shared_memory(std::size_t bytes) {
    if (bytes > kLeastSharedBytes) refuse_shared_memory(bytes);
  }

  // body.run(block) for every block.
  template <typename Body>
  void for_blocks(std::int32_t blocks, std::size_t shared_bytes, const Body& body,
                  DeviceStream /*stream*/ = nullptr) const {
    for (std::int32_t b = 0; b < blocks; ++b) {
      HostBlock<typename Body::Own> block(in_order(order_, b, blocks), threads_of_block<Body>(), shared_bytes, order_);
      body.run(block);
    }
  }

  // Seconds that launches between the two calls took.
  void start() { begin_ = std::chrono::steady_clock::now(); }
  double stop() const { return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin_).count(); }

 private:
  ThreadOrder order_;
  std::chrono::steady_clock::time_point begin_;
};

}  // namespace prl
