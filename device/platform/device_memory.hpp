// How much of the GPU's memory the suite's own kernels hold in this process. LibTorch counts its own.
#pragma once

#include <algorithm>
#include <cstddef>
#include <mutex>

namespace prl {

class DeviceMemory {
 public:
  void allocate(std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    held_bytes_ += bytes;
    peak_bytes_ = std::max(peak_bytes_, held_bytes_);
  }
  void release(std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    held_bytes_ -= bytes;
  }
  std::size_t peak_bytes() {
    const std::lock_guard lock(mutex_);
    return peak_bytes_;
  }

 private:
  std::mutex mutex_;
  std::size_t held_bytes_ = 0;
  std::size_t peak_bytes_ = 0;
};

inline DeviceMemory& memory_of_kernels() {
  static DeviceMemory memory;
  return memory;
}

}  // namespace prl
