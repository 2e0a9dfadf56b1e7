// The digest by which run records, stored files and the examples tell whether data is bitwise identical.
#pragma once

#include <array>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <span>
#include <string>
#include <string_view>

namespace prl {

// The 64-bit FNV-1a hash of the parts' bytes, as 16 hexadecimal digits. Stored files fix the algorithm.
inline std::string digest_of_bytes(std::span<const std::string_view> parts) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  for (const std::string_view part : parts) {
    for (const char byte : part) {
      hash ^= static_cast<unsigned char>(byte);
      hash *= 0x100000001b3ULL;
    }
  }
  std::array<char, 17> digits{};
  std::snprintf(digits.data(), digits.size(), "%016" PRIx64, hash);
  return digits.data();
}

inline std::string digest_of(std::span<const float> parameters) {
  const std::string_view bytes(reinterpret_cast<const char*>(parameters.data()), parameters.size_bytes());
  return digest_of_bytes({&bytes, 1});
}

}  // namespace prl
