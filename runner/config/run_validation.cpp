// What no single option can say: the checks of their combinations. The order decides which of several faults is named.
#include <fmt/format.h>

#include <cmath>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/network_setting.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/policy_lag.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

// Refuses an option that has another value than its default in a mode that does not take it.
void refuse_misplaced(const OptionList& options, const ModeDescriptor& mode) {
  for (const Option& option : options.rows) {
    if (option.misplaced.empty() || mode.takes(option.setting())) continue;
    const Json& value = option.value.current;
    if (value == train_options(Training::kNetwork).find(option.name)->value.current) continue;
    throw UsageError(fmt::format(fmt::runtime(option.misplaced), option_text(value)));
  }
}

void validate_counts(const RunConfiguration& c) {
  require(
      !c.evaluation.stop_at_return || (c.evaluation.every_rounds > 0 && std::isfinite(*c.evaluation.stop_at_return)),
      "--stop-at-return needs a finite number or none, and evaluations: give --evaluate-every");
  require(!c.solved_return || std::isfinite(*c.solved_return),
          fmt::format("--solved-return is {}: give a number", c.solved_return.value_or(0.0)));
  const int episodes = c.episodes_per_round();
  require(
      episodes % c.environments == 0,
      fmt::format("--episodes {} is no multiple of --envs {}: every environment plays the same number of episodes a "
                  "round; give a multiple",
                  episodes, c.environments));
  require(
      c.steps_per_round % c.environments == 0,
      fmt::format("--steps-per-round {} is no multiple of --envs {}: every environment takes the same number of steps "
                  "a round; give a multiple",
                  c.steps_per_round, c.environments));
}

void validate_field(const SettingField& field) {
  const std::string option = option_name(field.name);
  if (const auto* number = std::get_if<float*>(&field.value)) {
    const auto value = static_cast<double>(**number);
    require(value >= field.least && value <= field.most,
            fmt::format("{} is {}: give a number from {} to {}", option, **number, field.least, field.most));
  } else if (const auto* count = std::get_if<int*>(&field.value)) {
    require(**count >= field.least && **count <= field.most,
            fmt::format("{} is {}: give a whole number from {} to {}", option, **count, field.least, field.most));
  }
}

void validate_settings(RunConfiguration& c) {
  for (const SettingField& field : fields_of(c.rule)) validate_field(field);
  for (const SettingField& field : fields_of(c.network)) validate_field(field);
}

void validate_schedule(const RunConfiguration& c, const ModeDescriptor& mode) {
  require(c.publish_weights || c.lag == 0, fmt::format("--publish-weights false and --lag {}: workers that never get "
                                                       "new weights have no fixed lag; give one of them",
                                                       c.lag));
  require(c.max_lag || c.on_max_lag == OnMaxLag::kWait, "--on-max-lag drop needs a bound: give --max-lag with it");
  require(!c.max_lag || c.publish_weights,
          "--publish-weights false and --max-lag: workers that never get new weights cannot keep a bound on their "
          "lag; give one of them");
  require(c.min_share >= 0.0 && c.min_share <= 1.0,
          fmt::format("--min-share is {}: give a number from 0 to 1", c.min_share));
  require(!c.in_rotation() || !c.max_lag,
          "--order round-robin fixes the policy lag at --queue-depth rounds: omit it or --max-lag");
  require(!mode.asynchronous || c.environments % c.workers == 0,
          fmt::format("--schedule async needs equally large rollouts from all workers, and {} workers do not divide "
                      "{} environments: give a multiple of the workers as --envs",
                      c.workers, c.environments));
}

void validate_actions(const RunConfiguration& c, const ModeDescriptor& mode) {
  const Capabilities can = descriptor_of(c.rule).capabilities;
  require(c.network.agents == 0 || can.multi_agent,
          fmt::format("{} is a multi-agent environment, and {} has one agent: give --algorithm ippo or mappo, or {}",
                      c.environment, c.algorithm(), kMeasureOwnTrainer));
  const bool may_use_tensors = c.network.device != Device::kCpu && can.why_not_on_tensors.empty();
  require(!c.network.sde || can.why_not_sde.empty() || may_use_tensors,
          fmt::format("--sde with {}: {}", c.algorithm(), can.why_not_sde));
  require(!c.network.sde || !mode.collects_on_gpu,
          "--collect gpu has no state-dependent exploration: give --sde false");
  const std::string_view reason = why_not(c.algorithm(), c.network.action_kind);
  require(reason.empty(), fmt::format("there is no {} on {}: {}; give --algorithm ppo, or an --env with such "
                                      "actions (see prl list), or {}",
                                      c.algorithm(), c.environment, reason, kMeasureOwnTrainer));
  require(c.evaluation.action != EvaluationAction::kEpsilonGreedy ||
              (c.network.action_kind == ActionKind::kDiscrete && c.network.agents == 0),
          "--evaluation-action epsilon-greedy is for the Discrete actions of one agent: give mean or sampled");
  require(samples_actions(c) || c.evaluation.action != EvaluationAction::kSampled,
          fmt::format("--evaluation-action sampled: action values of {} are no distribution to sample from; omit it "
                      "for the greedy action",
                      c.algorithm()));
}

void validate_lag_correction(RunConfiguration& c, const ModeDescriptor& mode) {
  const PpoSetting* const ppo = ppo_setting_in(c.rule);
  if (ppo == nullptr || ppo->lag_correction == LagCorrection::kNone) return;
  require(mode.central_learner || !mode.asynchronous,
          "--lag-correction is for stale rollouts, but each of these learners collects its own, and only its updates "
          "are stale: omit it or --agreement");
}

void validate_recurrence(const RunConfiguration& c, const ModeDescriptor& mode) {
  if (!c.network.recurrent) return;
  require(
      descriptor_of(c.rule).capabilities.recurrent,
      fmt::format("--recurrent lstm learns from whole sequences, and {} does not: give --algorithm ppo, a2c or vtrace",
                  c.algorithm()));
  require(!mode.collects_on_gpu, "--recurrent lstm has no GPU kernels: omit --collect gpu");
  require(
      c.shards <= c.environments / mode.batches_per_round,
      "--recurrent lstm gives every shard whole sequences, one an environment: give fewer --shards, or more --envs");
}

void validate_agreement(const RunConfiguration& c, const ModeDescriptor& mode) {
  if (mode.asynchronous) require_undirected(c.graph);
  require_merge_rate(c.merge_rate_or_mean());
  if (mode.check_options != nullptr) mode.check_options(c);
  const Capabilities can = descriptor_of(c.rule).capabilities;
  require(
      can.needs_synchronisation.empty() || (mode.takes("agree_every") && c.refresh_after_merge),
      fmt::format("{}: give --agreement server with it, and omit --refresh-after-merge", can.needs_synchronisation));
  if (c.codec.compresses()) {
    require(can.why_not_compressed.empty(),
            fmt::format("--codec with {}: {}; omit it", c.algorithm(), can.why_not_compressed));
    require(c.all_reduce == AllReduce::kDirect || c.all_reduce == AllReduce::kAuto,
            fmt::format("--all-reduce {} is for uncompressed gradients: omit it or --codec", name_of(c.all_reduce)));
  }
}

void validate_threads_per_worker(const RunConfiguration& c, const ModeDescriptor& mode) {
  if (c.threads_per_worker == 1) return;
  require(mode.forks_workers || mode.uses_mpi,
          fmt::format("--threads-per-worker {} is for workers that are processes or ranks: with --collect {} give "
                      "--collect threads --workers {}",
                      c.threads_per_worker, name_of(c.collect), c.threads_per_worker * c.workers));
  require(!mode.central_inference,
          "--threads-per-worker needs workers that run the policy themselves: use --inference workers");
  require(c.workers * c.threads_per_worker <= c.environments,
          fmt::format("{} workers of {} threads cannot share {} environments: give at least one environment a thread "
                      "(--envs {})",
                      c.workers, c.threads_per_worker, c.environments, c.workers * c.threads_per_worker));
}

void validate_checkpoints(const RunConfiguration& c, const ModeDescriptor& mode) {
  const CheckpointSetting& checkpoint = c.checkpoint;
  require(!checkpoint.file.empty() || checkpoint.every_rounds == 0,
          "--checkpoint-every needs a file: give --checkpoint");
  require(checkpoint.stop_after >= 0 && checkpoint.stop_after <= c.rounds,
          fmt::format("--stop-after is {}: give one of the run's {} rounds, or 0 to run all", checkpoint.stop_after,
                      c.rounds));
  require(checkpoint.learner_from.empty() || mode.takes("learner_from"),
          "--learner-from is for a synchronous central learner: omit --schedule and --agreement");
}

void validate_division(const RunConfiguration& c, const ModeDescriptor& mode) {
  require(c.workers <= c.environments,
          fmt::format("{} workers cannot share {} environments: give at least one environment a worker (--envs {})",
                      c.workers, c.environments, c.workers));
  require(!mode.one_worker || c.workers == 1,
          fmt::format("--collect {} has one worker, not {}: choose threads, processes or mpi, or --workers 1",
                      name_of(c.collect), c.workers));
  validate_threads_per_worker(c, mode);
  if (mode.check_division != nullptr) mode.check_division(c);
}

}  // namespace

void require_undirected(GossipTopology graph) {
  require(is_symmetric(graph),
          fmt::format("--graph {} is directed, and asynchronous gossip needs an undirected graph: give --graph ring, "
                      "hypercube or random-pairs, or --schedule sync",
                      name_of(graph)));
}

void require_merge_rate(double rate) {
  require(rate > 0.0 && rate <= 1.0, fmt::format("--merge-rate is {}: give a number above 0, at most 1", rate));
}

void validate(const RunConfiguration& c) {
  RunConfiguration members = c;
  const OptionList options = options_of(members);
  options.check_ranges();
  validate_counts(c);
  validate_settings(members);
  const ModeDescriptor& mode = c.mode;
  validate_checkpoints(c, mode);
  require(
      mode.why_not.empty(),
      fmt::format("there is no {} with --collect {} --inference {} --agreement {} --schedule {}: {}", c.algorithm(),
                  name_of(c.collect), name_of(c.inference), name_of(c.agreement), term_of(c.schedule), mode.why_not));
  validate_recurrence(c, mode);
  validate_lag_correction(members, mode);
  validate_environment(c);
  validate_actions(c, mode);
  as_usage_error([&] { NetworkLayout{c.network}; });
  validate_round_size(c);
  refuse_misplaced(options, mode);
  validate_agreement(c, mode);
  validate_division(c, mode);
  validate_schedule(c, mode);
  validate_stragglers(c);
  as_usage_error([&] { check_round(c.rule, c.steps_per_segment(), c.environments / mode.replicas, c.shards); });
  if (mode.check_kernels != nullptr) mode.check_kernels(c);
}

}  // namespace prl
