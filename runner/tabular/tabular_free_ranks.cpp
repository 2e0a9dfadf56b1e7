#include <algorithm>
#include <span>
#include <type_traits>
#include <vector>

#include "algorithms/tabular/cell_access.hpp"
#include "parallel/agree/gossip/mpi_pair_averaging.hpp"
#include "parallel/agree/server/mpi_cell_server.hpp"
#include "parallel/tabular/mpi_free_member.hpp"
#include "parallel/tabular/rank_member.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "runner/tabular/free_tables.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {
namespace {

// What a worker tells worker 0 at the end.
struct RankCount {
  MeetingCount meetings;
  std::uint64_t steps = 0;
  std::uint64_t updates = 0;
};
static_assert(std::is_trivially_copyable_v<RankCount>, "crosses as bytes");

// A worker that sends what it learns of single cells, from the table as it last received it.
template <typename Source>
class CellRank {
 public:
  CellRank(const TabularParts& parts, const Source& source, MpiCellMember& servers, MeetingCount& count)
      : source_(source),
        bootstrap_(parts.bootstrap()),
        own_(parts.table.pairs(), 0.0),
        local_updates_(static_cast<std::size_t>(parts.configuration.local_updates)),
        servers_(servers),
        count_(count) {}

  void operator()(std::uint64_t index) {
    const auto [pair, delta] = delta_of(source_(index), own_, bootstrap_);
    changes_.push_back({pair, delta});
    if (changes_.size() == local_updates_) push();
  }

  void finish() {
    if (!changes_.empty()) push();
  }

 private:
  void push() {
    count_.lags.add(servers_.push(changes_, own_).lag);
    const CommunicationLedger& ledger = servers_.ledger();
    count_.bytes = ledger.of(Purpose::kWeights).bytes + ledger.of(Purpose::kGradients).bytes;
    changes_.clear();
  }

  Source source_;
  BootstrapSetting bootstrap_;
  std::vector<double> own_;
  std::size_t local_updates_;
  MpiCellMember& servers_;
  MeetingCount& count_;
  std::vector<CellChange> changes_;
};

// They lay the table to look at and return the meetings so far, of all workers.
std::uint64_t look_at(MpiServerMember<double>& servers, const TabularParts& parts) {
  return static_cast<std::uint64_t>(servers.look(parts.storage.q));
}
std::uint64_t look_at(MpiPairAveraging<double>& pairs, const TabularParts& parts) {
  const PairView view = pairs.average_copies(parts.storage.q);
  parts.result.disagreement = view.disagreement;
  return view.meetings;
}

void serve(const TabularParts& parts, const MpiServerRanks& ranks) {
  const TabularConfiguration& c = parts.configuration;
  const MpiSession& session = *parts.session;
  const std::span<double> q = parts.storage.q;
  const auto serve_all = [&session](MpiParameterServer<double>& server) {
    while (!server.all_left()) session.waiting().until([&server] { return server.poll(); });
  };
  if (c.agreement == TableAgreement::kServer) {
    MpiParameterServer<double> server(session, ranks, q, c.merge_rate);
    return serve_all(server);
  }
  const std::span<std::uint32_t> visits = parts.storage.visits;
  MpiCellServer server(session, ranks, q, static_cast<std::size_t>(c.local_updates),
                       [&](std::span<const CellChange> deltas) {
                         for (const auto& [cell, delta] : deltas) {
                           q[cell] += c.setting.step_size(count_visit<PlainCells>(visits[cell])) * delta;
                         }
                       });
  serve_all(server);
}

// By worker 0, once the others have done their last steps: their counts and its own.
void take_counts(const TabularParts& parts, Transport& transport, const RankCount& own) {
  TabularResult& result = parts.result;
  const auto add = [&result](const RankCount& count) {
    result.lags.add(count.meetings.lags);
    result.server_bytes += count.meetings.bytes;
    result.steps += count.steps;
    result.updates += count.updates;
  };
  add(own);
  for (int worker = 1; worker < parts.configuration.workers; ++worker) {
    RankCount count;
    transport.receive(worker, std::as_writable_bytes(std::span(&count, 1)), Purpose::kControl);
    add(count);
  }
  result.merges = parts.configuration.agreement == TableAgreement::kGradients ? result.steps : result.lags.count;
}

// `others` are whom the worker meets, `count` what it leaves of that.
template <typename Others, typename Worker>
void work(const TabularParts& parts, Transport& transport, const RankMember& clock, Others& others, Worker&& worker,
          const MeetingCount& count) {
  const TabularConfiguration& c = parts.configuration;
  const auto look = [&] {
    const std::uint64_t steps = look_at(others, parts) * static_cast<std::uint64_t>(c.local_updates);
    return parts.looker.look(std::min(c.steps, steps), clock.elapsed_seconds());
  };
  const FreeRunPlan plan{c.steps, std::max<std::uint64_t>(1, c.look_every / static_cast<std::uint64_t>(c.workers))};
  MpiFreeMember member(*parts.session, c.workers, parts.stop);
  run_free_updates(
      member, plan, parts.storage.steps, [&worker](std::uint64_t index) { worker(index); }, look);
  worker.finish();
  member.finish();
  const auto rank = static_cast<std::size_t>(member.worker());
  const std::uint64_t steps = parts.storage.steps[rank].steps.load();
  const RankCount own{count, steps, c.experience == Experience::kAgents ? parts.storage.counts[rank].updates : steps};
  if (member.worker() == 0) {
    take_counts(parts, transport, own);
    look_at(others, parts);
  } else {
    transport.send(0, std::as_bytes(std::span(&own, 1)), Purpose::kControl);
  }
  others.leave();
}

template <typename Source>
void work_as_configured(const TabularParts& parts, const Source& source, const MpiServerRanks& ranks,
                        Transport& transport, const RankMember& clock) {
  const TabularConfiguration& c = parts.configuration;
  MeetingCount count;
  if constexpr (!kHasAgents<Source>) {
    if (c.agreement == TableAgreement::kGradients) {
      MpiCellMember servers(*parts.session, ranks);
      return work(parts, transport, clock, servers, CellRank<Source>(parts, source, servers, count), count);
    }
  }
  LocalTables tables(parts.table.pairs());
  const auto meet = [&](auto& others, std::span<const double> received) {
    work(parts, transport, clock, others, MeetingWorker<Source>(parts, source, tables.spans(), others, received, count),
         count);
  };
  if (c.gossips()) {
    MpiPairAveraging<double> neighbours(*parts.session, c.graph, tables.own, c.setting.seed);
    meet(neighbours, tables.own);
  } else {
    MpiServerMember<double> servers(*parts.session, ranks, c.refresh_after_merge);
    meet(servers, c.refresh_after_merge ? std::span<const double>(tables.own) : servers.received());
  }
}

template <typename Source>
void run_rank(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  const MpiServerRanks ranks{c.workers, c.server_shards, parts.table.pairs()};
  MpiTransport transport(*parts.session);
  parts.result.seconds = run_ranks(transport, parts.stop, [&](const RankMember& clock) {
    if (transport.rank() >= c.workers) {
      serve(parts, ranks);
    } else {
      work_as_configured(parts, source_of_worker(source, transport.rank()), ranks, transport, clock);
    }
  });
}

}  // namespace

void run_free_ranks(const TabularParts& parts) {
  with_source(parts, [&](const auto& source) { run_rank(parts, source); });
}

}  // namespace prl
