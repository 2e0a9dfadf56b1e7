// Reads a result as its consumer in a training would. Bytes that nobody reads need never leave the writer's cache.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

namespace prl {

// The sum of all 32-bit words and of the bytes after the last word, modulo 2^32. It is out of line, so that compared rows
// run the same instructions.
[[gnu::noinline]] inline std::uint32_t checksum(std::span<const std::byte> bytes) {
  const std::size_t words = bytes.size() / sizeof(std::uint32_t);
  std::uint32_t sum = 0;
  for (std::size_t index = 0; index < words; ++index) {
    std::uint32_t word = 0;
    std::memcpy(&word, bytes.data() + index * sizeof(word), sizeof(word));
    sum += word;
  }
  for (const std::byte byte : bytes.subspan(words * sizeof(std::uint32_t))) sum += std::to_integer<std::uint32_t>(byte);
  return sum;
}

}  // namespace prl
