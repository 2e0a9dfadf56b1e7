// An array of numbers in huge pages, for long MPI messages and large files. The kernel maps or pins each page before it
// copies. With ordinary pages that can take as long as the copy.
#pragma once

#include <sys/mman.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <new>
#include <span>

namespace prl {

template <typename Number>
class HugePageArray {
 public:
  HugePageArray() = default;

  // Allocates zeros, in ordinary pages if the kernel grants no huge ones. Throws std::bad_alloc.
  explicit HugePageArray(std::size_t count) : count_(count) {
    constexpr std::size_t kPageBytes = std::size_t{1} << 21U;
    const std::size_t bytes = (count * sizeof(Number) / kPageBytes + 1) * kPageBytes;
    values_.reset(static_cast<Number*>(std::aligned_alloc(kPageBytes, bytes)));
    if (values_ == nullptr) throw std::bad_alloc();
    ::madvise(values_.get(), bytes, MADV_HUGEPAGE);
    std::ranges::fill(span(), Number{});
  }

  std::span<Number> span() { return {values_.get(), count_}; }
  std::span<const Number> span() const { return {values_.get(), count_}; }

 private:
  std::unique_ptr<Number, void (*)(void*)> values_{nullptr, std::free};
  std::size_t count_ = 0;
};

}  // namespace prl
