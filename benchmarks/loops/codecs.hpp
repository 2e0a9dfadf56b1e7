// One member's gradient encoded, and what was encoded last decoded.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <memory>
#include <vector>

#include "core/numerics/random.hpp"
#include "parallel/transport/codec/codec_setting.hpp"
#include "parallel/transport/codec/power_sgd.hpp"

namespace prl {

// Random gradients that updates take in turn. With several, a codec's memory fills as it does in a training.
class RandomGradients {
 public:
  RandomGradients(std::size_t floats, int count) : gradients_(count, std::vector<float>(floats)) {
    Rng rng(1, RandomPurpose::kAction, 0, 0);
    for (std::vector<float>& gradient : gradients_) {
      for (float& value : gradient) value = rng.normal();
    }
  }

  const std::vector<float>& of(std::uint64_t update) const { return gradients_[update % gradients_.size()]; }

 private:
  std::vector<std::vector<float>> gradients_;
};

class CodecLoop {
 public:
  CodecLoop(const CodecSetting& setting, std::size_t floats, int gradients)
      : gradients_(floats, gradients),
        codec_(make_codec(setting, floats, 1, 0)),
        bytes_(codec_->encoded_bytes()),
        sum_(floats) {}

  void encode() {
    codec_->encode(gradients_.of(updates_), updates_, bytes_);
    ++updates_;
  }
  void decode() { codec_->decode_add(bytes_, updates_ - 1, 1.0F, sum_); }

  std::size_t encoded_bytes() const { return bytes_.size(); }

 private:
  RandomGradients gradients_;
  std::unique_ptr<Codec> codec_;
  std::vector<std::byte> bytes_;
  std::vector<float> sum_;
  std::uint64_t updates_ = 0;
};

// The same for PowerSGD, whose bytes are the two factors of square matrices of at most 256 x 256.
class PowerSgdLoop {
 public:
  PowerSgdLoop(const CodecSetting& setting, std::size_t floats, int gradients)
      : gradients_(floats, gradients),
        codec_(matrices_of(floats), floats, setting.rank, 1),
        left_(codec_.left_count()),
        right_(codec_.right_count()),
        sum_(floats) {}

  void encode() {
    codec_.write_left(gradients_.of(updates_++), left_);
    codec_.write_right(left_, right_);
  }
  void decode() { codec_.decode(left_, right_, sum_); }

  std::size_t encoded_bytes() const { return sizeof(float) * (left_.size() + right_.size()); }

 private:
  static std::vector<MatrixBlock> matrices_of(std::size_t floats) {
    const auto side = std::min<std::size_t>(256, static_cast<std::size_t>(std::sqrt(static_cast<double>(floats))));
    std::vector<MatrixBlock> matrices;
    for (std::size_t begin = 0; begin + side * side <= floats; begin += side * side) {
      matrices.push_back({begin, side, side});
    }
    return matrices;
  }

  RandomGradients gradients_;
  PowerSgd codec_;
  std::vector<float> left_;
  std::vector<float> right_;
  std::vector<float> sum_;
  std::uint64_t updates_ = 0;
};

}  // namespace prl
