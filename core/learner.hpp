// A learning rule, seen from whatever runs it: experience in, gradients and parameters out, as flat spans.
//
// A round is: ingest() the segment; join joint_statistics() with the other holders of the batch, if there are any;
// then, for each of updates_due(), compute_gradient() on every shard, the sum of all shards' gradients, and
// apply_gradient() with it.
//
// Shards are a setting apart from workers. A minibatch is the union of the shards' minibatches; a shard's gradient is its
// part of the minibatch's mean, so gradients add up, in whatever process they were computed. One learner may hold all
// shards (the central learner, with one thread or several) or a few of them (split gradients over processes or ranks).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <stdexcept>
#include <vector>

#include "core/diagnostics.hpp"
#include "core/numerics/relaxed_floats.hpp"
#include "core/rollouts/segment.hpp"
#include "core/run_state.hpp"
#include "core/statistics_pool.hpp"

namespace prl {

// Which shards this learner holds: [first, first + count) of `total`. Shard s owns the environments
// [s * N / total, (s + 1) * N / total) of N, or, where total does not divide N, that part of the ordered samples: the rule
// says which.
struct ShardPlan {
  int total = 1;
  int first = 0;
  int count = 1;
};

// A contiguous range of the flat parameters.
struct ParameterRange {
  std::size_t begin = 0;
  std::size_t end = 0;
  std::size_t size() const { return end - begin; }
};

// What a learner has to know of the run.
struct LearnerPlan {
  ShardPlan shards;
  int environments = 1;  // of the whole run
  int steps = 1;         // of each environment in a round
  std::uint64_t seed = 1;
  long total_rounds = 1;  // for annealing
  int cut_rows = 0;       // of each environment in a round (core/rollouts/segment.hpp)
  // Whether an environment's last steps may be absent, in rounds that are cut early (core/rollouts/early_cut.hpp).
  bool absent_steps = false;
  // Of all workers, where a learner takes one worker's segment at a time; otherwise 0.
  int source_environments = 0;
  // Whether normalisation statistics go on from this learner's own and not from those in the parameters. For learners that
  // average asynchronously, whose parameters may be a mixture with the initial ones.
  bool own_statistics = false;
  // Whether all rollouts are known to come from the learner's present parameters, so that there is no lag to correct.
  bool on_policy = false;
  // Where data-parallel learners share their normalisation statistics, which needs `own_statistics`. It must outlive them.
  StatisticsPool* statistics_pool = nullptr;
  // How many learners share out the plan's rounds as they go (Learner::pass_to_round).
  int asynchronous_learners = 1;

  // The run's steps for each asynchronous learner before the plan's round `round`, however many a learner took itself.
  // They advance once all learners could have had a round, as they do with synchronous learners.
  long steps_per_learner_before(long round) const { return round / asynchronous_learners * environments * steps; }

  // Of the environments that `shard` owns, where shards divide environments.
  int first_environment(int shard) const {
    return static_cast<int>(static_cast<std::int64_t>(shard) * environments / shards.total);
  }
};

// Where a learner's flat buffers lie; spans of parameter_count floats on cache lines that outlive the learner, for
// example in memory shared between processes. One gradient span a local shard.
struct LearnerStorage {
  std::span<float> parameters;
  std::vector<std::span<float>> gradients;
  // Where other learners step the same parameters without waiting: `parameters` are then this learner's copy, from which
  // it computes, and apply_gradient() steps these. Copying is left to the caller. Must outlive the learner. Rules whose
  // learners cannot be several on the same parameters ignore it (runner/launch/mode_table.cpp refuses them).
  const SharedParameters* shared = nullptr;
};

// What went through a replay so far, all shards together, whoever holds them.
struct ReplayCounts {
  long added = 0;    // transitions
  long sampled = 0;  // transitions that were drawn, as often as they were
  long size = 0;     // transitions that are held now
};

class Learner {
 public:
  virtual ~Learner() = default;

  // The flat parameters, read by actors between rounds. The pointer never changes.
  virtual std::span<float> parameters() = 0;

  // Sums over the segment for normalisation statistics, to be added up over all holders of shards, in place, before ingest().
  // Empty if there are none. A sole holder need not call it.
  virtual std::span<double> measure(const SegmentView& /*segment*/) { return {}; }

  // Takes the trajectories of this learner's shards. Does not keep the segment.
  virtual void ingest(const SegmentView& segment) = 0;

  // Steps of the environments [first, first + count) were lost: their next segment does not continue their last one. For
  // rules whose samples reach from one segment into the next.
  virtual void lose_steps(int /*first*/, int /*count*/) {}

  // Sums over this learner's samples that must be added up over all holders of shards, in place, before the first
  // update of the round (for PPO: of advantages and their squares, a pair for each minibatch). Empty if none.
  virtual std::span<double> joint_statistics() = 0;

  // Gradient steps due in this round. finish_update() may lower the number, alike in all holders of shards.
  virtual int updates_due() const = 0;

  // Writes gradient(shard) for update `update`. Different shards may be computed at the same time.
  virtual void compute_gradient(int update, int shard) = 0;

  // Parts of the parameters whose gradients can be computed at the same time, each from its own part of the parameters
  // alone: a rule's separate networks.
  virtual int gradient_parts() const { return 1; }

  // The part to which a parameter belongs.
  virtual int part_of_parameter(std::size_t /*parameter*/) const { return 0; }

  // Work that the parts divide evenly, since one of them would otherwise take longer. If there is any, all parts of a
  // shard must have done their share before compute_gradient_part() of one. compute_gradient() includes it.
  virtual bool has_common_work() const { return false; }
  virtual void do_common_work(int /*shard*/, int /*part*/) {}

  // compute_gradient() of one part. All parts, in whatever threads, write what compute_gradient() does, bit by bit.
  virtual void compute_gradient_part(int update, int shard, int /*part*/) { compute_gradient(update, shard); }

  // Whether the next update's gradients and updates_due() are the same before and after finish_update(). It may then be
  // called as late as before the next apply_gradient().
  virtual bool finishes_updates_late() const { return false; }

  // The gradient of one local shard, 0 <= shard < plan.count, parameter_count floats.
  virtual std::span<float> gradient(int shard) = 0;

  // One optimiser step on `range` from the summed `gradient` (the whole flat span, of which `range` is read), whose
  // square sum over all parameters is `gradient_square_sum` (for clipping by the global norm). Disjoint ranges may be
  // applied at the same time. finish_update() follows once all ranges are done and all of parameters() are the update's.
  virtual void apply_gradient(ParameterRange range, std::span<const float> gradient, double gradient_square_sum) = 0;
  virtual void finish_update() = 0;

  // For a learner whose gradients another applies: after their square sum is taken, puts changed buffers into gradient(0).
  virtual void attach_buffers() {}

  // Called after the last update of a round, e.g. to anneal the learning rate.
  virtual void finish_round() = 0;

  // Before a round: `finished` of the plan's rounds are over, whoever had them. For learners that share the plan's rounds
  // out among themselves as they go, and for those that begin in a run that goes on. Without it a learner's own count.
  virtual void pass_to_round(long /*finished*/) {}

  // parameters() were replaced by what this learner and others, which learn by themselves, agreed on. For rules whose
  // targets come from those parameters.
  virtual void take_agreed() {}

  // Adds what the next rounds depend on beside the parameters and the plan. Between rounds only. Throws std::logic_error
  // where that is not known: every rule that a run may have overrides it.
  virtual void add_state(RunState& /*state*/) { throw std::logic_error("this learner does not support checkpoints"); }

  // Of the last round's updates, over this learner's shards.
  virtual Diagnostics diagnostics() const { return {}; }

  // As of the last finished round; empty for rules without a replay.
  virtual std::optional<ReplayCounts> replay_counts() const { return std::nullopt; }

  // Parts lie side by side in the flat buffers, so cores that have one each take cache lines from each other. Between
  // these two calls a learner may keep each part in buffers of its own. parameters() and gradient() are then out of date,
  // and a range that is applied must lie within one part.
  virtual void separate_parts() {}
  virtual void join_parts() {}
  // Where compute_gradient_part() writes: parameter_count floats, of which only the part's own count.
  virtual std::span<float> gradient_of_part(int shard, int /*part*/) { return gradient(shard); }
};

// Square sum of a range in double precision and in a fixed order: the sum, from the first to the last, of the square sums
// of its blocks of kSquareSumBlock values, among which threads may divide it.
inline constexpr std::size_t kSquareSumBlock = 1024;
double square_sum(std::span<const float> values);

// Writes first + second to `sum`, which overlaps neither, and returns its square_sum(), in one pass over memory.
double add_with_square_sum(const float* first, const float* second, std::span<float> sum);

}  // namespace prl
