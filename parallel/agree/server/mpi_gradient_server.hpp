// Gradients at ranks that serve parameters: the servers hold the optimiser, and theta is stepped by each gradient as it
// comes, with the rule's optimiser (Gorila, parallel/agree/server/gradient_server.hpp). In shared memory the same is
// parallel/schedule/hogwild_worker.hpp with a lock.
//
// A push moves S bytes of gradients, S of parameters, and a call and an answer of control for each server.
#pragma once

#include <span>

#include "core/learner.hpp"
#include "parallel/agree/server/gradient_server.hpp"
#include "parallel/agree/server/mpi_parameter_server.hpp"
#include "parallel/agree/server/mpi_server_member.hpp"

namespace prl {

class MpiGradientServer final : public MpiParameterServer<float> {
 public:
  // `parameters` and the gradient to step by are `stepped`'s. All must outlive it. The workers of a resumed run have had
  // `segments_before` together.
  MpiGradientServer(const MpiSession& session, const MpiServerRanks& ranks, std::span<float> parameters,
                    Learner& stepped, long segments_before = 0)
      : MpiParameterServer(session, ranks, parameters, 1.0),
        stepped_(stepped),
        workers_(ranks.workers),
        segments_before_(segments_before) {}

 private:
  void take_push(int worker, const ServerCall& call) override;

  Learner& stepped_;
  long workers_;
  long segments_before_;
};

// A worker, which may merge parameters as well.
class MpiGradientMember final : public MpiServerMember<float>, public GradientServer {
 public:
  using MpiServerMember::MpiServerMember;

  void pull(std::span<float> to) override { MpiServerMember::pull(to); }
  Meeting push(std::span<const float> gradient, double gradient_square_sum, bool segment_ends) override;
};

}  // namespace prl
