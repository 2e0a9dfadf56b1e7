#include "parallel/transport/codec/half_codec.hpp"

#include <cstring>

#include "core/numerics/half_lanes.hpp"
#include "parallel/transport/codec/half_float.hpp"

namespace prl {
namespace {

std::uint16_t word_at(const std::byte* bytes, std::size_t i) {
  std::uint16_t word = 0;
  std::memcpy(&word, bytes + 2 * i, sizeof(word));
  return word;
}

void put_word(std::byte* bytes, std::size_t i, std::uint16_t word) { std::memcpy(bytes + 2 * i, &word, sizeof(word)); }

}  // namespace

void HalfCodec::encode(std::span<const float> values, std::uint64_t /*update*/, std::span<std::byte> bytes) {
  for (std::size_t i = store_halves(values, bytes.data()); i < values.size(); ++i) {
    put_word(bytes.data(), i, to_half(values[i]));
  }
}

void HalfCodec::decode_add(std::span<const std::byte> bytes, std::uint64_t /*update*/, float sign,
                           std::span<float> sum) {
  for (std::size_t i = add_halves(bytes.data(), sign, sum); i < sum.size(); ++i) {
    sum[i] += sign * from_half(word_at(bytes.data(), i));
  }
}

void Bfloat16Codec::encode(std::span<const float> values, std::uint64_t /*update*/, std::span<std::byte> bytes) {
  std::byte* const to = bytes.data();
  const float* const from = values.data();
  for (std::size_t i = 0; i < values.size(); ++i) put_word(to, i, to_bfloat16(from[i]));
}

void Bfloat16Codec::decode_add(std::span<const std::byte> bytes, std::uint64_t /*update*/, float sign,
                               std::span<float> sum) {
  const std::byte* const from = bytes.data();
  float* const to = sum.data();
  for (std::size_t i = 0; i < sum.size(); ++i) to[i] += sign * from_bfloat16(word_at(from, i));
}

}  // namespace prl
