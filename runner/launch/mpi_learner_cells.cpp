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

// Takes a worker's notice that it has no further turn (MpiSegments::end_rotation), if one has come.
bool take_end_of_rotation(const MpiSession& session) {
  const Envelope notice = look_for_message(session, MPI_ANY_SOURCE, kRotationEndTag);
  int content = 0;
  if (notice.arrived) receive_values(session, notice.source, kRotationEndTag, std::span(&content, 1));
  return notice.arrived;
}

// Calls until all workers have left.
void serve_calls(const RunConfiguration& c, const MpiSession& session, const MpiServerRanks& ranks,
                 std::span<const float> parameters, MpiParameterServer<float>& server) {
  std::optional<MpiSegmentDesk> desk;
  if (session.rank() == ranks.desk()) desk.emplace(session, ranks, c.order);
  const std::unique_ptr<MpiStatisticsServer> pool = serve_statistics(c, session, ranks, parameters);
  Rotation at_server(c.workers);
  Rotation at_pool(c.workers);
  int in_rotation = c.in_rotation() ? c.workers : 0;
  while (!server.all_left() || (desk && !desk->ended()) || in_rotation > 0) {
    // Once a worker has given up its turns, the others must not wait for them.
    const bool keeps_order = in_rotation == c.workers;
    server.follow(keeps_order ? &at_server : nullptr);
    session.waiting().until([&] {
      const bool handed_out = desk && desk->poll();
      const bool pooled = pool && pool->poll(keeps_order ? &at_pool : nullptr);
      if (server.poll() || handed_out || pooled) return true;
      if (in_rotation == 0 || !take_end_of_rotation(session)) return false;
      --in_rotation;
      return true;
    });
  }
}

void serve(const CellParts& parts, const MpiSession& session, const MpiServerRanks& ranks,
           std::span<float> parameters) {
  const RunConfiguration& c = parts.configuration;
  if (merges_parameters(c)) {
    MpiParameterServer<float> server(session, ranks, parameters, c.merge_rate_or_mean());
    return serve_calls(c, session, ranks, parameters, server);
  }
  AlignedBuffer<float> gradient(ranks.parameter_count);
  const auto stepped = make_learner(c.rule, parts.layout, plan_of_segments(c, 0), {parameters, {gradient.span()}});
  stepped->pass_to_round(rounds_done_before(c) * c.workers);
  MpiGradientServer server(session, ranks, parameters, *stepped, rounds_done_before(c) * c.workers);
  serve_calls(c, session, ranks, parameters, server);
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
    serve_segments(member.segments(), member.worker(), member.actor(), session.stop(),
                   [&member] { member.peers().answer_calls(); });
    member.leave();
  }
}

}  // namespace prl
