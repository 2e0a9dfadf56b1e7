// Memory that processes share: one nameless file in memory. Forked ones have it mapped from before the fork, others of the
// same host and user map it by its handle. It has no name in any file system, so nothing is left behind however its
// processes end.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <new>
#include <span>
#include <string_view>
#include <type_traits>

#include "core/numerics/aligned_buffer.hpp"

namespace prl {

class SharedRegion {
 public:
  // Bytes that carve<T>(count) takes.
  template <typename T>
  static constexpr std::size_t bytes_for(std::size_t count) {
    return round_up_to_cache_line(count * sizeof(T));
  }

  // Where other processes find a region, as long as the process that reserved it has it.
  struct Handle {
    pid_t process = 0;
    int file = 0;
    std::size_t size_bytes = 0;
  };

  // Reserves `bytes` bytes of zeros, on the memory node of the calling thread. `purpose` is named in the error. Throws
  // std::runtime_error.
  SharedRegion(std::string_view purpose, std::size_t bytes);
  // Joins a region of another process. The same calls of carve() and make() find the objects that the other one made;
  // whoever calls sees to it that they are made before they are used. Throws std::runtime_error.
  SharedRegion(std::string_view purpose, const Handle& handle);
  ~SharedRegion();
  SharedRegion(const SharedRegion&) = delete;
  SharedRegion& operator=(const SharedRegion&) = delete;

  // The next `count` value-initialised objects, starting on a cache line. Objects are not destroyed. Throws
  // std::length_error when the region is used up: the sizes were added up wrongly.
  template <typename T>
  std::span<T> carve(std::size_t count) {
    static_assert(std::is_trivially_destructible_v<T> && alignof(T) <= kCacheLineBytes);
    T* first = static_cast<T*>(take(bytes_for<T>(count)));
    if (joined_) return {std::launder(first), count};
    std::uninitialized_value_construct_n(first, count);
    return {first, count};
  }

  // One object, made from `arguments`.
  template <typename T, typename... Arguments>
  T& make(Arguments&&... arguments) {
    static_assert(std::is_trivially_destructible_v<T> && alignof(T) <= kCacheLineBytes);
    void* place = take(bytes_for<T>(1));
    if (joined_) return *std::launder(static_cast<T*>(place));
    return *new (place) T(std::forward<Arguments>(arguments)...);
  }

  std::size_t size_bytes() const { return size_bytes_; }
  Handle handle() const;

 private:
  void map(std::string_view purpose);
  void* take(std::size_t bytes);

  int file_ = -1;
  bool joined_ = false;
  std::byte* start_ = nullptr;
  std::size_t size_bytes_ = 0;
  std::size_t used_bytes_ = 0;
};

}  // namespace prl
