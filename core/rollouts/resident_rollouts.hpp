// Rollouts that stay where kernels leave them, in a GPU's memory or in the host's where that runs the kernels, for a learner
// that computes on the same device: it reads segments in place, and writes the parameters that the next one acts with.
//
// Pointers are of that memory. On a GPU all work is in order on the default stream, so nobody waits for the kernels here:
// what the learner gives to the same stream comes after them.
#pragma once

#include "core/rollouts/time_major_segment.hpp"
#include "core/rollouts/vtrace_coefficients.hpp"

namespace prl {

class ResidentRollouts {
 public:
  virtual ~ResidentRollouts() = default;

  // Whether the memory is a GPU's, the first one's that is visible.
  virtual bool on_device() const = 0;

  // Flat (NetworkLayout). The pointer never changes.
  virtual float* resident_parameters() = 0;

  // Where every segment is written. The pointers never change; their contents are valid until the next segment.
  virtual const TimeMajorSegment& resident_segment() const = 0;

  // Write [T][N] advantages and targets of `segment`, which lies there, too: by generalised advantage estimation
  // (algorithms/returns/generalised_advantage.hpp), where targets are the returns, or V-trace (algorithms/returns/vtrace.hpp), where the
  // segment's values are to be the learner's. `log_ratios`: [T][N].
  virtual void write_advantages(const TimeMajorSegment& segment, float gamma, float lambda, float* advantages,
                                float* targets) = 0;
  virtual void write_vtrace(const TimeMajorSegment& segment, const float* log_ratios,
                            const VtraceCoefficients& coefficients, float* advantages, float* targets) = 0;
};

}  // namespace prl
