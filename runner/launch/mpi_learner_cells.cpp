#include "runner/launch/mpi_learner_cells.hpp"

#include <optional>

#include "core/numerics/aligned_buffer.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"
#include "parallel/agree/share_parameters.hpp"
#include "parallel/schedule/mpi/mpi_segment_desk.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/trainers/free_learner_plan.hpp"
#include "runner/trainers/mpi_learner_rounds.hpp"
#include "runner/trainers/starting_parameters.hpp"

namespace prl {
namespace {

// Calls until all workers have left.
void serve_calls(const MpiSession& session, const MpiServerRanks& ranks, MpiParameterServer<float>& server) {
  std::optional<MpiSegmentDesk> desk;
  if (session.rank() == ranks.desk()) desk.emplace(session, ranks);
  while (!server.all_left() || (desk && !desk->ended())) {
    session.waiting().until([&] {
      const bool handed_out = desk && desk->poll();
      return server.poll() || handed_out;
    });
  }
}

void serve(const CellParts& parts, const MpiSession& session, const MpiServerRanks& ranks,
           std::span<float> parameters) {
  const RunConfiguration& c = parts.configuration;
  if (merges_parameters(c)) {
    MpiParameterServer<float> server(session, ranks, parameters, c.merge_rate_or_mean());
    return serve_calls(session, ranks, server);
  }
  AlignedBuffer<float> gradient(ranks.parameter_count);
  const auto stepped = make_learner(c.rule, parts.layout, plan_of_segments(c, 0), {parameters, {gradient.span()}});
  stepped->pass_to_round(rounds_done_before(c) * c.workers);
  MpiGradientServer server(session, ranks, parameters, *stepped);
  serve_calls(session, ranks, server);
}

}  // namespace

void learn_freely_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  const MpiServerRanks ranks{c.workers, c.serving_ranks(), parts.layout.parameter_count};
  AlignedBuffer<float> parameters(parts.layout.parameter_count);
  if (session.rank() == 0) start_parameters(c, parts.layout, parameters.span());
  MpiTransport transport(session);
  share_parameters(transport, parameters.span());
  if (session.rank() >= c.workers) return serve(parts, session, ranks, parameters.span());
  std::unique_ptr<Actor> actor = make_own_actor(parts, session.rank());
  if (session.rank() == 0) {
    MpiLearnerRounds rounds(c, parts.layout, session, ranks, std::move(actor), parameters.span());
    learner_main(rounds);
    rounds.leave();
  } else {
    MpiLearnerMember member(c, parts.layout, session, ranks, std::move(actor), parameters.span());
    serve_segments(member.segments(), member.worker(), member.actor(), session.stop());
    member.leave();
  }
}

}  // namespace prl
