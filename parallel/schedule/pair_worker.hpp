// One worker of several that learn by themselves and average with their neighbours in pairs:
//
//   repeat   collect a segment with theta_i, from own environments
//            take all of its updates on theta_i
//            add what was learned to the own copy; after every K-th segment average with a neighbour's as well;
//            go on from the own copy  (parallel/agree/gossip/pair_averaging.hpp)
//
// Source: Lian et al., AD-PSGD (2018), algorithm 1, of which this is the loop, K = 1. The optimiser's moments are the
// worker's own, as in lock-step.
#pragma once

#include "parallel/agree/gossip/pair_member.hpp"
#include "parallel/schedule/async_worker.hpp"

namespace prl {

class PairWorker final : public AsyncWorker {
 public:
  // `learner` has parameters and gradient of its own (see AsyncWorker), the own copy's to begin with. `pairs` must outlive
  // it.
  PairWorker(PairMember<float>& pairs, int worker, Actor& actor, Learner& learner, const SegmentView& segment,
             int segments_between_meetings, std::optional<double> solved_return = std::nullopt);

 private:
  void prepare(SegmentReport&) override {}
  void learn(SegmentReport& report) override;

  PairMember<float>& pairs_;
  int segments_between_meetings_;
};

}  // namespace prl
