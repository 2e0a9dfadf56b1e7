// Where launches of several kernels run, as device/learning/ppo_training.hpp asks for it: on the host, thread after thread. On a
// device it is device/platform/cuda_place.cuh.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "device/platform/host_block.hpp"
#include "device/platform/thread_index.hpp"

namespace prl {

class HostPlace {
 public:
  // `count` elements, zeroed.
  template <typename T>
  class Buffer {
   public:
    explicit Buffer(std::size_t count) : elements_(count) {}
    T* data() { return elements_.data(); }
    std::vector<T> to_host() const { return elements_; }
    void from_host(const T* elements) { elements_.assign(elements, elements + elements_.size()); }

   private:
    std::vector<T> elements_;
  };

  explicit HostPlace(ThreadOrder order) : order_(order) {}

  static constexpr std::int32_t most_blocks() { return 3; }

  // body(ThreadIndex) for at least `count` threads.
  template <typename Body>
  void for_threads(std::int64_t count, const Body& body) const {
    for_each_thread(covering_blocks(count, kThreads), kThreads, body, order_);
  }

  // body.run(block) for every block of 128 threads.
  template <typename Body>
  void for_blocks(std::int32_t blocks, std::size_t shared_bytes, const Body& body) const {
    for (std::int32_t b = 0; b < blocks; ++b) {
      HostBlock<typename Body::Own> block(in_order(order_, b, blocks), kThreads, shared_bytes, order_,
                                          scratch_floats<Body>());
      body.run(block);
    }
  }

  // Seconds that launches between the two calls took.
  void start() { begin_ = std::chrono::steady_clock::now(); }
  double stop() const { return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin_).count(); }

 private:
  static constexpr std::int32_t kThreads = 128;

  ThreadOrder order_;
  std::chrono::steady_clock::time_point begin_;
};

}  // namespace prl
