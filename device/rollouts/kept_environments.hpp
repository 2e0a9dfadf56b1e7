// Converts environment states between a kernel's arrays (device/stepping/environment_arrays.hpp) and a checkpoint's
// bytes. The bytes are those of VectorEnv::keep, so a run can resume in any mode.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "core/environment_states.hpp"
#include "core/rollouts/segment.hpp"

namespace prl {

struct KeptEnvironments {
  std::vector<float> states;          // [state size][count]
  std::vector<std::int32_t> elapsed;  // [count]

  // Unpacks saved states. The result is empty if none were saved, and the run then resumes with new episodes.
  static KeptEnvironments from(const EnvironmentStates& kept) {
    if (kept.bytes_each == 0) return {};
    const std::size_t count = kept.bytes.size() / kept.bytes_each;
    const std::size_t size = (kept.bytes_each - sizeof(std::int32_t)) / sizeof(float);
    KeptEnvironments arrays{std::vector<float>(size * count), std::vector<std::int32_t>(count)};
    for (std::size_t i = 0; i < count; ++i) {
      const std::byte* bytes = kept.of(static_cast<int>(i));
      for (std::size_t k = 0; k < size; ++k, bytes += sizeof(float)) {
        std::memcpy(&arrays.states[k * count + i], bytes, sizeof(float));
      }
      std::memcpy(&arrays.elapsed[i], bytes, sizeof(std::int32_t));
    }
    return arrays;
  }

  void write_to(const SegmentView& segment) const {
    for (std::size_t i = 0; i < elapsed.size(); ++i) {
      std::byte* bytes = segment.trajectory(static_cast<int>(i)).kept_state;
      for (std::size_t at = i; at < states.size(); at += elapsed.size(), bytes += sizeof(float)) {
        std::memcpy(bytes, &states[at], sizeof(float));
      }
      std::memcpy(bytes, &elapsed[i], sizeof(std::int32_t));
    }
  }
};

}  // namespace prl
