// The run of a team whose workers go on freely and now and then meet a server or a neighbour.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <type_traits>

#include "parallel/agree/parameter_sync.hpp"
#include "parallel/tabular/free_team.hpp"
#include "parallel/tabular/merge_lags.hpp"
#include "runner/tabular/local_tables.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {

// A worker that learns on a table of its own, waits for nobody, and meets a server or a neighbour after every
// `local_updates` of its updates, and after its last.

// What a worker leaves of its meetings for the record.
struct MeetingCount {
  MergeLags lags;
  std::uint64_t bytes = 0;
};

template <typename Source>
class MeetingWorker {
 public:
  // After a meeting with `others` the worker bootstraps from `received`: its own table, or where they leave theirs.
  // What is in `count` is added to, and `unmet` updates have been done since the last meeting: both are those of a
  // worker that died, where this one takes its place. All must outlive it.
  MeetingWorker(const TabularParts& parts, const Source& source, TableSpans tables, ParameterSync<double>& others,
                std::span<const double> received, MeetingCount& count, std::uint64_t unmet = 0)
      : tables_(tables),
        learner_(local_learner(parts, source, tables)),
        others_(others),
        received_(received),
        local_updates_(static_cast<std::uint64_t>(parts.configuration.local_updates)),
        count_(count),
        bytes_before_(count.bytes),
        unmet_(unmet) {}

  void operator()(std::uint64_t index) {
    learner_(index);
    if (++unmet_ == local_updates_) meet();
  }

  void finish() {
    if (unmet_ > 0) meet();
  }

 private:
  void meet() {
    count_.lags.add(others_.meet(tables_.own).lag);
    count_.bytes = bytes_before_ + others_.ledger().of(Purpose::kWeights).bytes;
    std::copy(received_.begin(), received_.end(), tables_.theta.begin());
    unmet_ = 0;
  }

  TableSpans tables_;
  std::conditional_t<kHasAgents<Source>, LocalAgents, LocalLearner<Source>> learner_;
  ParameterSync<double>& others_;
  std::span<const double> received_;
  std::uint64_t local_updates_;
  MeetingCount& count_;
  std::uint64_t bytes_before_;
  std::uint64_t unmet_;
};

// By worker, in memory that outlives it: who takes its place adds to them.
class MeetingCounts {
 public:
  explicit MeetingCounts(int workers)
      : region_("the workers' counts", SharedRegion::bytes_for<MeetingCount>(static_cast<std::size_t>(workers))),
        counts_(region_.carve<MeetingCount>(static_cast<std::size_t>(workers))) {}

  MeetingCount& of(const TeamMember& member) { return counts_[static_cast<std::size_t>(member.worker())]; }

  void add_to(TabularResult& result) const {
    for (const MeetingCount& count : counts_) {
      result.lags.add(count.lags);
      result.server_bytes += count.bytes;
    }
  }

 private:
  SharedRegion region_;
  std::span<MeetingCount> counts_;
};

// `work(member, count, learn)` makes a member's worker and calls learn(worker), which calls that with each of its
// indices, and its `finish()` after the last. `snapshot` lays the table where it is looked at.
template <typename Work, typename Snapshot>
void run_freely(const TabularParts& parts, MeetingCounts& counts, const Work& work, const Snapshot& snapshot) {
  const TabularConfiguration& c = parts.configuration;
  const FreeRunPlan plan{c.steps, std::max<std::uint64_t>(1, c.look_every / static_cast<std::uint64_t>(c.workers))};
  const FreeTeamRun run =
      run_free_team(place_of(c.collect), c.workers, parts.stop, parts.storage.steps, [&](TeamMember& member) {
        const auto look = [&] {
          snapshot(member.waiter());
          return parts.looker.look(total_steps(parts.storage.steps), member.elapsed_seconds());
        };
        work(member, counts.of(member), [&](auto&& worker) {
          const auto step = [&worker](std::uint64_t index) { worker(index); };
          run_free_updates(member, plan, parts.storage.steps, step, look);
          worker.finish();
        });
      });
  parts.result.seconds = run.seconds;
  parts.result.faults = run.faults;
  snapshot(waiter_for(1));
  counts.add_to(parts.result);
  parts.result.merges = parts.result.lags.count;
  parts.result.steps = total_steps(parts.storage.steps);
}

}  // namespace prl
