// Programs of earlier releases use this wrapper. The update loops write the trace, so it only forwards.
#pragma once

#include "algorithms/forwarding_learner.hpp"
#include "core/process/trace.hpp"

namespace prl {

class TracedLearner final : public ForwardingLearner {
 public:
  using ForwardingLearner::ForwardingLearner;

  std::span<double> measure(const SegmentView& segment) override { return inner().measure(segment); }
  void ingest(const SegmentView& segment) override { inner().ingest(segment); }
  void lose_steps(int first, int count) override { inner().lose_steps(first, count); }
};

}  // namespace prl
