// A shard's samples of a round, with generalised advantages, as columns.
#pragma once

#include "core/policies/network_layout.hpp"
#include "core/rollouts/segment.hpp"

namespace prl {

// Samples stored as one array per field. A minibatch is gathered from one of these into another.
struct SampleColumns {
  SampleColumns(const NetworkSpec& spec, int samples)
      : observations(static_cast<std::size_t>(samples) * static_cast<std::size_t>(spec.sample_size())),
        actions(static_cast<std::size_t>(samples) * static_cast<std::size_t>(spec.action_size())),
        log_probs(static_cast<std::size_t>(samples)),
        values(static_cast<std::size_t>(samples)),
        advantages(static_cast<std::size_t>(samples)),
        returns(static_cast<std::size_t>(samples)) {}

  AlignedBuffer<float> observations;
  AlignedBuffer<float> actions;
  AlignedBuffer<float> log_probs;
  AlignedBuffer<float> values;
  AlignedBuffer<float> advantages;
  AlignedBuffer<float> returns;
};

class AdvantageSampler {
 public:
  AdvantageSampler(NetworkSpec spec, int steps, float gamma, float lambda);

  // Writes the round's samples [begin, end) in environment order, skipping absent steps. Returns how many it wrote.
  int take(const SegmentView& segment, int begin, int end, SampleColumns& samples);

 private:
  NetworkSpec spec_;
  float gamma_;
  float lambda_;
  AlignedBuffer<float> advantages_;  // scratch for one trajectory
  AlignedBuffer<float> returns_;
};

}  // namespace prl
