// A float buffer in huge pages, for long MPI messages. Within a host the kernel copies such a message, and first pins
// each of the sender's pages. With ordinary pages that can take as long as the copy.
#pragma once

#include <sys/mman.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <new>
#include <span>

namespace prl {

class HugePageFloats {
 public:
  HugePageFloats() = default;

  // Allocates zeros, in ordinary pages if the kernel grants no huge ones. Throws std::bad_alloc.
  explicit HugePageFloats(std::size_t count) : count_(count) {
    constexpr std::size_t kPageBytes = std::size_t{1} << 21U;
    const std::size_t bytes = (count * sizeof(float) / kPageBytes + 1) * kPageBytes;
    values_.reset(static_cast<float*>(std::aligned_alloc(kPageBytes, bytes)));
    if (values_ == nullptr) throw std::bad_alloc();
    ::madvise(values_.get(), bytes, MADV_HUGEPAGE);
    std::ranges::fill(span(), 0.0F);
  }

  std::span<float> span() { return {values_.get(), count_}; }

 private:
  std::unique_ptr<float, void (*)(void*)> values_{nullptr, std::free};
  std::size_t count_ = 0;
};

}  // namespace prl
