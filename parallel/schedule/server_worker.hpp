// One worker of several that learn by themselves and meet a server when they like:
//
//   repeat   collect a segment with theta_i, from own environments
//            take all of its updates on theta_i
//            after every K-th segment:  meet the server with theta_i (parallel/agree/server/merging_server.hpp)
//
// Source: document D2, section 4.2. The optimiser's moments are the worker's own, as in lock-step.
#pragma once

#include "parallel/agree/parameter_sync.hpp"
#include "parallel/schedule/async_worker.hpp"

namespace prl {

class ServerWorker final : public AsyncWorker {
 public:
  // `learner` has parameters and gradient of its own (see AsyncWorker), the server's to begin with. `agreement` must
  // outlive it.
  ServerWorker(ParameterSync<float>& agreement, int worker, Actor& actor, Learner& learner, const SegmentView& segment,
               int segments_between_meetings, std::optional<double> solved_return = std::nullopt);

 private:
  void prepare(SegmentReport&) override {}
  void learn(SegmentReport& report) override;

  ParameterSync<float>& agreement_;
  int segments_between_meetings_;
};

}  // namespace prl
