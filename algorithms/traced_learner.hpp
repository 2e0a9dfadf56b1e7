// Records a learner's work in the trace of --trace. A run without a trace does not use this wrapper.
#pragma once

#include "algorithms/forwarding_learner.hpp"
#include "core/process/trace.hpp"

namespace prl {

class TracedLearner final : public ForwardingLearner {
 public:
  using ForwardingLearner::ForwardingLearner;

  std::span<double> measure(const SegmentView& segment) override {
    const TraceSpan span(Activity::kLearn);
    return inner().measure(segment);
  }
  void ingest(const SegmentView& segment) override {
    const TraceSpan span(Activity::kLearn);
    inner().ingest(segment);
  }
  void lose_steps(int first, int count) override { inner().lose_steps(first, count); }
  void compute_gradient(int update, int shard) override {
    const TraceSpan span(Activity::kLearn);
    inner().compute_gradient(update, shard);
  }
  void compute_gradient_part(int update, int shard, int part) override {
    const TraceSpan span(Activity::kLearn);
    inner().compute_gradient_part(update, shard, part);
  }
  void apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) override {
    const TraceSpan span(Activity::kLearn);
    inner().apply_gradient(range, gradient, gradient_square_sum);
  }
};

}  // namespace prl
