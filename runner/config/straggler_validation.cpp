#include <fmt/format.h>

#include "algorithms/descriptor.hpp"
#include "core/rollouts/early_cut.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

void validate_costs(const RunConfiguration& c) {
  require(c.reset_cost.spread == StepCost::Spread::kNone,
          "--reset-cost has no spread: leave :pareto or :lognormal to --step-cost");
  require(c.episodes_per_round() == 0 ||
              (c.reset_cost.kind == StepCost::Kind::kNone && c.step_cost.spread == StepCost::Spread::kNone),
          fmt::format(
              "{} resets all environments every round, and also steps those whose episode has ended: give --step-cost "
              "without a spread, and no --reset-cost",
              c.algorithm()));
  if (c.slow_worker < 0) return;
  require(
      c.slow_worker < c.workers && c.workers > 1,
      fmt::format(
          "--slow-worker {} of {} workers: give a worker's index, counted from 0, in a run with at least two workers",
          c.slow_worker, c.workers));
  require(c.threads_per_worker == 1, "--slow-worker is for workers with one thread: omit --threads-per-worker");
  require(costs_something(c), "--slow-worker multiplies a step cost, and there is none: give --step-cost");
}

void validate_grain(const RunConfiguration& c) {
  if (c.grain == 0) return;
  require(c.grain >= 1 && c.grain <= c.environments,
          fmt::format("--grain {} of {} environments: give a number from 1 to --envs", c.grain, c.environments));
}

void validate_balance(const RunConfiguration& c) {
  if (c.balance == Balance::kNone) return;
  require(c.threads_per_worker == 1 && c.grain == 0,
          "--balance is for workers with a range of environments each: omit --threads-per-worker and --grain");
  require(
      c.episodes_per_round() == 0,
      fmt::format("--balance divides rounds of a fixed number of steps, and those of {} are whole episodes: omit it",
                  c.algorithm()));
}

void validate_early_cut(const RunConfiguration& c) {
  if (!c.cut_stragglers) return;
  require(*c.cut_stragglers > 0.0 && *c.cut_stragglers <= 1.0,
          fmt::format("--cut-stragglers is {}: give a share of the workers above 0, at most 1", *c.cut_stragglers));
  require(c.grain == 0 && c.balance == Balance::kNone,
          "--cut-stragglers is for workers with a range of environments each: omit --grain and --balance");
  const std::string_view reason = descriptor_of(c.rule).capabilities.why_not_partial_rounds;
  require(reason.empty(), fmt::format("--cut-stragglers with {}: {}; omit it", c.algorithm(), reason));
  const CollectionNeeds needs = needs_of(c.rule);
  require(needs.episodes == 0 && !needs.continued_segments,
          fmt::format("--cut-stragglers is for algorithms that learn from rollouts of any length: omit it with {}",
                      c.algorithm()));
  require(
      c.environments % c.shards == 0,
      fmt::format("--cut-stragglers needs shards of whole trajectories, and {} does not divide {} environments: give "
                  "other --shards or --envs",
                  c.shards, c.environments));
  const int minibatch = descriptor_of(c.rule).capabilities.minibatch;
  const int least = c.environments / c.shards * least_steps(c.steps_per_environment());
  require(
      minibatch == 0 || (c.steps_per_round - 1) / minibatch + 1 <= least,
      fmt::format("--cut-stragglers may leave {} steps of a shard, fewer than a round has minibatches: give a larger "
                  "--minibatch",
                  least));
}

void validate_cost_rounds(const RunConfiguration& c, const ModeDescriptor& mode) {
  if (c.cost_rounds.empty()) return;
  require(costs_something(c), "--cost-rounds selects the rounds with a step cost, and there is none: give --step-cost");
  require(!mode.asynchronous, "--cost-rounds is for --schedule sync: asynchronous workers have no common rounds");
  const int last = c.cost_rounds.back();
  require(last <= c.rounds,
          fmt::format("--cost-rounds names round {} of {}: give rounds within the run", last, c.rounds));
}

}  // namespace

bool costs_something(const RunConfiguration& c) {
  return c.step_cost.kind != StepCost::Kind::kNone || c.reset_cost.kind != StepCost::Kind::kNone;
}

void validate_stragglers(const RunConfiguration& c) {
  validate_costs(c);
  validate_grain(c);
  validate_balance(c);
  validate_early_cut(c);
  validate_cost_rounds(c, c.mode);
}

}  // namespace prl
