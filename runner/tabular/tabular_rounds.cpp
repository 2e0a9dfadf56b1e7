#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/agree/gossip/parameter_gossip.hpp"
#include "parallel/agree/ordered_sum.hpp"
#include "parallel/agree/server/server_average.hpp"
#include "parallel/agree/server/shared_average.hpp"
#include "parallel/tabular/rank_member.hpp"
#include "parallel/tabular/server_rounds.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "parallel/transport/shared_memory_transport.hpp"
#include "runner/tabular/local_tables.hpp"
#include "runner/tabular/tabular_checkpoint.hpp"
#include "runner/tabular/tabular_parts.hpp"
#include "runner/trainers/gathered_state.hpp"

namespace prl {
namespace {

std::string name_of_worker(int worker) { return fmt::format("worker {}", worker); }

void add_agreement_state(int worker, ParameterSync<double>& agreement, RunState& state) {
  state.set_owner(name_of_worker(worker));
  agreement.add_state(state);
}

// As they are after a meeting, when the worker bootstraps from its own.
void add_tables(int worker, LocalTables& tables, RunState& state) {
  state.set_owner(name_of_worker(worker));
  state.add("values", std::span(tables.own));
  state.add("visits", std::span(tables.visits));
}

// Costly steps would delay a request to stop, so the workers then check for one more often.
ServerPlan plan_of_rounds(const TabularParts& parts) {
  constexpr double kSecondsBetweenStopChecks = 0.05;
  const TabularConfiguration& c = parts.configuration;
  const std::uint64_t steps_of_round = c.steps_of_round();
  ServerPlan plan{c.steps / steps_of_round, static_cast<std::uint64_t>(c.local_updates),
                  std::max<std::uint64_t>(1, c.look_every / steps_of_round), parts.result.steps / steps_of_round};
  const double step_seconds = c.step_cost.seconds_per_step;
  if (step_seconds * static_cast<double>(plan.updates_between_stop_checks) > kSecondsBetweenStopChecks) {
    plan.updates_between_stop_checks = 1 + static_cast<std::uint64_t>(kSecondsBetweenStopChecks / step_seconds);
  }
  return plan;
}

// All workers call it after the same meeting; worker 0 writes.
void keep_local_tables(const TabularParts& parts, Transport& transport, LocalTables& tables,
                       ParameterSync<double>& agreement, const RunState& agents,
                       void (*save)(const TabularParts&, const RunState&)) {
  RunState state;
  add_tables(transport.rank(), tables, state);
  add_agreement_state(transport.rank(), agreement, state);
  for (const RunState::Piece& piece : agents.pieces()) state.add(piece);
  const CommunicationLedger before = transport.ledger();
  OrderedSum sums(transport);
  GatheredState others;
  others.gather(state, transport.rank(), transport.size(), [&](std::span<double> values) { sums.add_up(values); });
  transport.ledger() = before;
  if (transport.rank() != 0) return;
  state.set_owner("");
  others.add_to(state);
  save(parts, state);
}

// One worker's part. `make_agreement(theta)` begins with the table that all have. `lay_out(theta)` runs on every worker
// before a look and at the end: it lays the table to look at, of which `theta` is this worker's, where worker 0 looks, and
// the bytes that were moved. `transport` carries what is kept; null where nothing is.
template <typename Source, typename Member, typename MakeAgreement, typename LayOut>
void learn_in_rounds(const TabularParts& parts, const Source& source, Transport* transport, Member& member,
                     const MakeAgreement& make_agreement, const LayOut& lay_out) {
  const TabularConfiguration& c = parts.configuration;
  const std::uint64_t steps_of_round = c.steps_of_round();
  const ServerPlan plan = plan_of_rounds(parts);
  LocalTables tables(parts.table.pairs());
  RunState state;
  add_tables(member.worker(), tables, state);
  restore_state(c, state);
  tables.theta = tables.own;
  const std::unique_ptr<ParameterSync<double>> agreement = make_agreement(std::span<const double>(tables.theta));
  RunState agreement_state;
  add_agreement_state(member.worker(), *agreement, agreement_state);
  restore_state(c, agreement_state);
  auto learner = local_learner(parts, source_of_worker(source, member.worker()), tables.spans());
  RunState agents;
  agents.set_owner(name_of_worker(member.worker()));
  if constexpr (kHasAgents<Source>) learner.add_state(agents);
  restore_state(c, agents);
  const std::uint64_t updates_before = member.worker() == 0 ? parts.result.updates : 0;
  const auto count_updates = [&] {
    if (!kHasAgents<Source> || member.worker() != 0) return;
    // In lock-step, every worker's agents have made as many updates as those of worker 0.
    parts.result.updates = updates_before + parts.storage.counts[0].updates * static_cast<std::uint64_t>(c.workers);
  };
  const std::uint64_t rounds =
      run_server_rounds(member, plan, *agreement, std::ref(learner), tables.own, tables.theta, [&](std::uint64_t done) {
        lay_out(tables.theta);
        count_updates();
        const bool enough = member.worker() == 0 && parts.looker.look(done * steps_of_round, member.elapsed_seconds());
        if (c.checkpoint.due_after(done / plan.rounds_between_looks)) {
          keep_local_tables(parts, *transport, tables, *agreement, agents, save_checkpoint);
        }
        return enough;
      });
  lay_out(tables.theta);
  count_updates();
  if (member.worker() == 0) {
    parts.result.merges = rounds;
    parts.result.steps = rounds * steps_of_round;
    parts.result.seconds = member.elapsed_seconds();
  }
  if (!c.checkpoint.file.empty())
    keep_local_tables(parts, *transport, tables, *agreement, agents, save_last_checkpoint);
}

// A server in memory that the workers share. Messages cross for a checkpoint alone.
template <typename Source>
void meet_in_shared_memory(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  const std::size_t pairs = parts.table.pairs();
  const std::uint64_t bytes_before = parts.result.server_bytes;
  SharedRegion region("the server's table", AverageBoard<double>::bytes(c.workers, pairs));
  AverageBoard<double> board(region, c.workers, pairs);
  std::optional<SharedMailboxes> mailboxes;
  if (!c.checkpoint.file.empty()) mailboxes.emplace(c.workers);
  parts.result.seconds = run_team(place_of(c.collect), c.workers, parts.stop, [&](TeamMember& member) {
    std::optional<SharedMemoryTransport> transport;
    if (mailboxes) transport.emplace(*mailboxes, member.worker(), member.waiter().watch);
    const auto make_agreement = [&](std::span<const double> theta) {
      if (member.worker() == 0) std::copy(theta.begin(), theta.end(), board.average().begin());
      return std::make_unique<SharedAverage<double>>(board, member.worker(), member.waiter());
    };
    Transport* const messages = transport ? &*transport : nullptr;
    learn_in_rounds(parts, source, messages, member, make_agreement, [&](std::span<const double> theta) {
      member.meet();  // then all have counted the last meeting
      if (member.worker() != 0) return;
      std::copy(theta.begin(), theta.end(), parts.storage.q.begin());
      parts.result.server_bytes = bytes_before;
      for (int worker = 0; worker < c.workers; ++worker) {
        parts.result.server_bytes += board.ledger(worker).of(Purpose::kWeights).bytes;
      }
    });
  });
}

std::unique_ptr<ParameterSync<double>> agreement_by_messages(const TabularConfiguration& c, Transport& transport,
                                                             std::span<const double> theta) {
  if (c.gossips()) return make_gossip<double>(transport, c.graph, c.setting.seed, theta.size());
  return std::make_unique<ServerAverage<double>>(transport, theta);
}

// Whatever the agreement, by messages.
template <typename Source, typename Member>
void meet_by_messages(const TabularParts& parts, const Source& source, Transport& transport, Member& member) {
  const TabularConfiguration& c = parts.configuration;
  const std::uint64_t bytes_before = member.worker() == 0 ? parts.result.server_bytes : 0;
  AverageOfMembers<double> average(transport, parts.table.pairs());
  const auto make_agreement = [&](std::span<const double> theta) { return agreement_by_messages(c, transport, theta); };
  learn_in_rounds(parts, source, &transport, member, make_agreement, [&](std::span<const double> theta) {
    const MemberAverage members = average.measure(theta, bytes_before);
    if (member.worker() != 0) return;
    const std::span<const double> table = c.gossips() ? std::span<const double>(average.average()) : theta;
    std::copy(table.begin(), table.end(), parts.storage.q.begin());
    parts.result.server_bytes = members.bytes;
    if (c.gossips()) parts.result.disagreement = members.disagreement;
  });
}

template <typename Source>
void run_where_configured(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  if (parts.session != nullptr) {
    MpiTransport transport(*parts.session);
    parts.result.seconds = run_ranks(transport, parts.stop,
                                     [&](RankMember& member) { meet_by_messages(parts, source, transport, member); });
  } else if (c.gossips()) {
    SharedMailboxes mailboxes(c.workers);
    parts.result.seconds = run_team(place_of(c.collect), c.workers, parts.stop, [&](TeamMember& member) {
      SharedMemoryTransport transport(mailboxes, member.worker(), member.waiter().watch);
      meet_by_messages(parts, source, transport, member);
    });
  } else {
    meet_in_shared_memory(parts, source);
  }
  if (!kHasAgents<Source>) parts.result.updates = parts.result.steps;
}

}  // namespace

void run_in_rounds(const TabularParts& parts) {
  with_source(parts, [&](const auto& source) { run_where_configured(parts, source); });
}

}  // namespace prl
