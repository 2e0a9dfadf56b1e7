// Rollouts that stay where kernels leave them, in a GPU's memory or in the host's where that runs the kernels, for a
// learner that computes on the same device. Pointers are of that memory.
//
// The host waits for a rollout's kernel, and for the learner's last update. So the two need no common stream.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "core/rollouts/time_major_segment.hpp"
#include "core/rollouts/vtrace_coefficients.hpp"

namespace prl {

// A cudaStream_t. Null is the default stream, and the host ignores it.
using DeviceStream = void*;

// Of the training episodes that ended in a segment.
struct EndedEpisodes {
  static constexpr std::size_t kBytesOfEnvironment = 16;  // that cross to the host

  double return_sum = 0.0;
  long count = 0;
  // Environment steps of the segment until its first solved episode had ended, all environments counted as stepping at the
  // same time; empty if there was none.
  std::optional<long> steps_to_solved;
};

// The positions [first, first + count) of an epoch's shuffled rows.
struct EpochPart {
  std::uint64_t seed = 0;
  std::uint64_t epoch = 0;  // counts those of all rounds
  std::uint32_t first = 0;
  std::uint32_t count = 0;
};

class ResidentRollouts {
 public:
  virtual ~ResidentRollouts() = default;

  // Whether the memory is a GPU's, the first one's that is visible.
  virtual bool on_device() const = 0;

  // Where every segment is written. The pointers never change; their contents are valid until the next segment.
  virtual const TimeMajorSegment& resident_segment() const = 0;

  // The training episodes that ended in the last segment. To be asked once after every segment, from the first on.
  // `running` is empty, or has the returns of the episodes under way: the first call reads them, and all write them.
  virtual EndedEpisodes ended_episodes(std::span<double> running = {}) = 0;

  // The remaining functions launch one kernel on `stream`, and do not wait for it.

  // Write [T][N] advantages and targets of `segment`: by generalised advantage estimation
  // (algorithms/returns/generalised_advantage.hpp), where targets are the returns, or V-trace
  // (algorithms/returns/vtrace.hpp), where the segment's values are to be the learner's. `log_ratios`: [T][N].
  virtual void write_advantages(const TimeMajorSegment& segment, float gamma, float lambda, float* advantages,
                                float* targets, DeviceStream stream) = 0;
  virtual void write_vtrace(const TimeMajorSegment& segment, const float* log_ratios,
                            const VtraceCoefficients& coefficients, float* advantages, float* targets,
                            DeviceStream stream) = 0;

  virtual void write_shuffled_rows(const EpochPart& part, std::int32_t* rows, DeviceStream stream) = 0;
};

}  // namespace prl
