#include <optional>
#include <vector>

#include "algorithms/tabular/table_learners.hpp"
#include "parallel/agree/server/merging_server.hpp"
#include "parallel/tabular/experience_rounds.hpp"
#include "parallel/tabular/rank_member.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "runner/tabular/free_tables.hpp"
#include "runner/tabular/local_tables.hpp"
#include "runner/tabular/tabular_checkpoint.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {
namespace {

// What workers learn on, in memory that all share.
class MergedTables {
 public:
  MergedTables(int workers, std::size_t pairs)
      : region_("the workers' tables",
                ServedParameters<double>::bytes(pairs, kShards, workers) +
                    static_cast<std::size_t>(workers) *
                        (SharedRegion::bytes_for<double>(pairs) + SharedRegion::bytes_for<std::uint32_t>(pairs))),
        server_(region_, pairs, kShards, workers) {
    for (int worker = 0; worker < workers; ++worker) {
      tables_.push_back({server_.own(worker), region_.carve<double>(pairs), region_.carve<std::uint32_t>(pairs)});
    }
  }

  ServedParameters<double>& server() { return server_; }
  TableSpans of(int worker) const { return tables_[static_cast<std::size_t>(worker)]; }

 private:
  static constexpr int kShards = 1;

  SharedRegion region_;
  ServedParameters<double> server_;
  std::vector<TableSpans> tables_;
};

template <typename Source>
void run_merges(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  MergedTables tables(c.workers, parts.table.pairs());
  MeetingCounts counts(c.workers);
  run_freely(
      parts, counts,
      [&](TeamMember& member, MeetingCount& count, const auto& learn) {
        const int worker = member.worker();
        // Before it asks for locks that the dead one may hold.
        if (member.stands_in()) tables.server().recover(worker, c.merge_rate, member.waiter());
        // Only a process can die at its merge.
        const std::optional<int> kept = parts.mode.forks_workers ? std::optional(worker) : std::nullopt;
        MergingMember<double> server(tables.server(), {c.merge_rate, c.refresh_after_merge}, member.waiter(), kept);
        const TableSpans own = tables.of(worker);
        const std::span<const double> received = c.refresh_after_merge ? own.own : server.received();
        const std::uint64_t steps = parts.storage.steps[static_cast<std::size_t>(worker)].steps.load();
        const std::uint64_t unmerged = member.stands_in() ? steps % static_cast<std::uint64_t>(c.local_updates) : 0;
        learn(MeetingWorker<Source>(parts, source_of_worker(source, worker), own, server, received, count, unmerged));
      },
      [&](const Waiter& waiter) { tables.server().load(parts.storage.q, waiter); });
}

// A worker that sends every update and receives the table after every `local_updates` of them. A message holds a cell's
// number and what is to be added to it.
template <typename Source>
class GradientWorker {
 public:
  GradientWorker(const TabularParts& parts, const Source& source, const TeamMember& member, MeetingCount& count)
      : own_(parts.table.pairs(), 0.0),
        sender_(source, parts.bootstrap(), parts.configuration.setting.step_size, parts.storage.q, parts.storage.visits,
                own_),
        local_updates_(static_cast<std::uint64_t>(parts.configuration.local_updates)),
        steps_(parts.storage.steps),
        own_steps_(steps_[static_cast<std::size_t>(member.worker())]),
        count_(count) {
    if (member.stands_in()) receive();
  }
  GradientWorker(const GradientWorker&) = delete;
  GradientWorker& operator=(const GradientWorker&) = delete;

  void operator()(std::uint64_t index) {
    sender_(index);
    count_.bytes += sizeof(std::uint64_t) + sizeof(double);
    if (++sent_ < local_updates_) return;
    count_.lags.add(static_cast<long>((others_steps() - others_steps_seen_) / local_updates_));
    receive();
  }

  void finish() const {}

 private:
  std::uint64_t others_steps() const { return total_steps(steps_) - own_steps_.steps.load(); }

  void receive() {
    others_steps_seen_ = others_steps();
    sender_.receive();
    count_.bytes += own_.size() * sizeof(double);
    sent_ = 0;
  }

  std::vector<double> own_;
  GradientSender<Source> sender_;
  std::uint64_t local_updates_;
  std::span<const StepCount> steps_;  // by worker
  const StepCount& own_steps_;
  MeetingCount& count_;
  std::uint64_t sent_ = 0;
  std::uint64_t others_steps_seen_ = 0;  // as of the table that was last received
};

template <typename Source>
void run_gradients(const TabularParts& parts, const Source& source) {
  MeetingCounts counts(parts.configuration.workers);
  run_freely(
      parts, counts,
      [&](TeamMember& member, MeetingCount& count, const auto& learn) {
        learn(GradientWorker<Source>(parts, source, member, count));
      },
      [](const Waiter&) {});
  parts.result.merges = parts.result.steps;
}

template <typename Source>
void run_experience(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  const auto batch = static_cast<std::uint64_t>(c.batch);
  const std::uint64_t batches_between_looks = std::max<std::uint64_t>(1, c.look_every / batch);
  const SingleLearner<Source> learner(source, parts.bootstrap(), c.setting.step_size, parts.storage.q,
                                      parts.storage.visits);
  ExperienceCount count{parts.result.steps, parts.result.received};
  const auto work = [&](auto& member) {
    run_experience_rounds(
        member, {c.batch, c.steps / batch, count.updates / batch}, parts.storage.bins,
        [&](std::uint64_t index) { return learner.draw(index); },
        [&](const TabularTransition& transition) { learner.update(transition); }, count,
        [&](std::uint64_t batches) {
          if (batches % batches_between_looks != 0) return false;
          const bool enough = parts.looker.look(batches * batch, member.elapsed_seconds());
          parts.result.received = count.received;
          keep_shared_table(parts, batches / batches_between_looks);
          return enough;
        });
  };
  if (parts.session != nullptr) {
    MpiTransport transport(*parts.session);
    parts.result.seconds = run_ranks(transport, parts.stop, work);
  } else {
    parts.result.seconds = run_team(place_of(c.collect), c.workers, parts.stop, work);
  }
  parts.result.received = count.received;
  parts.result.server_bytes = count.received * sizeof(TabularTransition);
  parts.result.merges = count.updates;
  parts.result.steps = count.updates;
}

}  // namespace

void run_with_server(const TabularParts& parts) {
  const TabularConfiguration& c = parts.configuration;
  if (c.agreement == TableAgreement::kExperience) {
    with_samples(parts, [&](const auto& source) { run_experience(parts, source); });
  } else if (c.agreement == TableAgreement::kGradients) {
    with_samples(parts, [&](const auto& source) { run_gradients(parts, source); });
  } else {
    with_source(parts, [&](const auto& source) { run_merges(parts, source); });
  }
  parts.result.updates = parts.result.steps;
  if (c.experience == Experience::kAgents) parts.take_counts();
}

}  // namespace prl
