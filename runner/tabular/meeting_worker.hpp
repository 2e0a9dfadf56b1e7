// A worker that learns on a table of its own, waits for nobody, and meets a server or a neighbour after every
// `local_updates` of its updates, and after its last.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <type_traits>

#include "parallel/agree/parameter_sync.hpp"
#include "parallel/tabular/merge_lags.hpp"
#include "runner/tabular/local_agents.hpp"

namespace prl {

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

}  // namespace prl
