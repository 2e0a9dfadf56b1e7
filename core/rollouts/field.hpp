// A named, typed part of a block of bytes. A rollout is a list of fields (core/rollouts/segment.hpp), and so is one
// observation (core/rollouts/observation_fields.hpp).
//
// Offsets are computed from the list. Collectors and transports copy whole blocks and need not know the fields.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace prl {

// kObservation is a word of four bytes, and the observation's own fields say what those hold.
enum class Dtype : std::uint8_t { kFloat32, kUint8, kObservation };

// Which rows a field of a rollout has: one a step, one for each value that is bootstrapped, or one in all.
enum class Rows : std::uint8_t { kEveryStep, kEveryCut, kOnce };

struct Field {
  std::string_view name;
  Dtype dtype = Dtype::kFloat32;
  std::array<int, 3> shape = {0, 1, 1};  // one row's shape; an absent field has no elements
  Rows rows = Rows::kEveryStep;
  std::size_t offset = 0;  // bytes from the start of the block to the first row
  std::size_t stride = 0;  // bytes from one row to the next

  constexpr int size() const { return shape[0] * shape[1] * shape[2]; }
  constexpr std::size_t row_bytes() const {
    return static_cast<std::size_t>(size()) * (dtype == Dtype::kUint8 ? 1 : sizeof(float));
  }
};

// A field whose dtype is known at compile time, which is how code reads and writes it.
template <typename T>
struct TypedField : Field {
  static_assert(std::is_same_v<T, float> || std::is_same_v<T, std::uint8_t>);

  constexpr TypedField() = default;
  constexpr TypedField(std::string_view its_name, std::array<int, 3> its_shape, std::size_t at, std::size_t apart)
      : Field{its_name, std::is_same_v<T, float> ? Dtype::kFloat32 : Dtype::kUint8, its_shape, Rows::kEveryStep, at,
              apart} {}

  T* of(void* block, int row = 0) const { return reinterpret_cast<T*>(static_cast<std::byte*>(block) + place(row)); }
  const T* of(const void* block, int row = 0) const {
    return reinterpret_cast<const T*>(static_cast<const std::byte*>(block) + place(row));
  }

 private:
  std::size_t place(int row) const { return offset + static_cast<std::size_t>(row) * stride; }
};

}  // namespace prl
