// The plan of workers that each have a segment of their own, whether they share memory or send messages: how large the
// segments are, how a learner anneals, and how many segments may be begun.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "core/learner.hpp"
#include "runner/config/run_configuration.hpp"
#include "runner/process/turns.hpp"

namespace prl {

// Rounds by which the others may be ahead of the one that worker 0 counts: enough that nobody waits for it.
inline constexpr std::uint64_t kRoundsAhead = 8;

// Whether workers learn on parameters of their own and merge these with a server's.
inline bool merges_parameters(const RunConfiguration& c) {
  return c.agreement == Agreement::kServer && c.server_takes == ServerTakes::kParameters;
}

// Whether no worker ever takes anything from another, and the server only keeps the latest one's parameters.
inline bool learners_are_independent(const RunConfiguration& c) {
  return merges_parameters(c) && !c.refresh_after_merge && c.merge_rate_or_mean() == 1.0;
}

// The first so many workers' parameters are evaluated between merges. An average of independent networks means nothing.
inline int evaluated_workers(const RunConfiguration& c) { return learners_are_independent(c) ? 1 : c.workers; }

// Whether the learners gather their normalisation statistics in one pool (core/statistics_pool.hpp).
inline bool pools_statistics(const RunConfiguration& c) {
  const bool normalises = c.network.normalise_observations || c.network.normalise_rewards;
  return normalises && c.workers > 1 && !learners_are_independent(c) && NetworkLayout(c.network).buffers.size() > 0;
}

// A worker learns from its own segments, one at a time. Steps are annealed over the segments of all workers, which count
// together, however they are shared out. `start`: how often another took the worker's place.
inline LearnerPlan plan_of_segments(const RunConfiguration& c, int worker, std::uint32_t start = 0) {
  return {{1, 0, 1},
          c.environments / c.workers,
          c.steps_per_environment(),
          c.seed_of_learner(worker, start),
          (c.rounds + c.warmup_rounds) * c.workers,
          segment_layout(c).cut_rows,
          false,
          0,
          c.mode.local_parameters};
}

inline SegmentView segment_of(const RunConfiguration& c, int worker, std::byte* blocks) {
  const int count = c.environments / c.workers;
  return {segment_layout(c), blocks, worker * count, count};
}

// The last round, at most `ahead` after `round`, that workers in round-robin order may begin. They cannot be interrupted at
// a repeatable point, so they halt at the end of the warm-up. Learners also halt wherever worker 0
// will pause them. Rollout workers need not, because their learner stands still meanwhile.
inline long last_round_in_turns(const RunConfiguration& c, long round, long ahead) {
  const auto halts_after = [&c](long last) {
    if (last + 1 >= c.warmup_rounds + c.rounds_to_run()) return true;
    if (last + 1 == c.warmup_rounds) return true;
    if (c.central_learner_runs_free()) return false;
    return c.evaluates_after(last) || c.checkpoint.periodic_after(last + 1) ||
           turn_begins_at(last + 1, c.warmup_rounds);
  };
  long last = round;
  while (last < round + ahead && !halts_after(last)) ++last;
  return last;
}

// The segments that may be begun during a round, both counted from `first_round`, where a run goes on. No counted
// segment is begun in a warm-up round: its steps would not pay their cost.
inline std::uint64_t segments_open_in(const RunConfiguration& c, std::uint64_t round, std::uint64_t first_round = 0) {
  const auto warmup_rounds = static_cast<std::uint64_t>(c.warmup_rounds);
  std::uint64_t last = warmup_rounds;
  if (round >= warmup_rounds) last += static_cast<std::uint64_t>(c.rounds_to_run());
  if (c.in_rotation()) {
    last = static_cast<std::uint64_t>(last_round_in_turns(c, static_cast<long>(round), kRoundsAhead)) + 1;
  }
  return (std::min(round + 1 + kRoundsAhead, last) - first_round) * static_cast<std::uint64_t>(c.workers);
}

}  // namespace prl
