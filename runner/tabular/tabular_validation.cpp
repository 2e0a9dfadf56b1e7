// Checks the combination of a table's options.
#include <fmt/format.h>

#include <cmath>

#include "envs/tabular/registry.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/tabular_configuration.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

void validate_server(const TabularConfiguration& c, const TabularMode& mode) {
  const std::string agreement = name_of(c.agreement);
  require(mode.has_both_schedules || c.schedule == usual_schedule(c.agreement),
          fmt::format("--schedule {} with --agreement {}: it is always {}; only server and gossip have both",
                      term_of(c.schedule), agreement, term_of(usual_schedule(c.agreement))));
  require(c.local_updates == 1 || mode.takes("local_updates"),
          fmt::format("--local-updates with --agreement {}: no worker has a table of its own; use server, gossip or "
                      "gradients",
                      agreement));
  require(c.graph == GossipTopology::kRing || mode.takes("graph"),
          fmt::format("--graph {} is the topology of gossip: give --agreement gossip with it", name_of(c.graph)));
  if (mode.asynchronous) require_undirected(c.graph);
  require(c.server_shards == 1 || mode.serving_ranks > 0,
          "--server-shards is for an asynchronous server whose MPI ranks each hold a part of the table: give --collect "
          "mpi --schedule async with it");
  require_merge_rate(c.merge_rate);
  require(c.refresh_after_merge || mode.takes("refresh_after_merge"),
          "--refresh-after-merge is for an asynchronous parameter server: give --agreement server --schedule async");
}

void validate_agents(const TabularConfiguration& c) {
  const TabularAgentSetting& setting = c.setting;
  if (c.experience != Experience::kAgents) {
    require(c.step_cost.kind == StepCost::Kind::kNone,
            "--step-cost adds time to the steps of agents, and this run has none: give --experience agents, or no step "
            "cost");
    require(setting.replay_capacity == 0,
            "--replay belongs to agents: give --experience agents, or --experience pool to sample from a fixed buffer");
    return;
  }
  require(c.step_cost.spread == StepCost::Spread::kNone,
          "--step-cost has no spread with a tabular algorithm: omit :pareto or :lognormal");
  const int most_agents = c.collect == CollectMode::kGpu ? 1'000'000 : 10'000;
  require(c.agents >= 1 && c.agents <= most_agents,
          fmt::format("--agents is {}: give a whole number from 1 to {}", c.agents, most_agents));
  require(c.agents % c.workers == 0,
          fmt::format("--agents {} is no multiple of --workers {}: every worker has the same number of agents; give a "
                      "multiple",
                      c.agents, c.workers));
  require(setting.replay_capacity == 0 || setting.rule == TabularRule::kQLearning,
          "--replay with sarsa: its update needs the action that the present policy takes; use q-learning");
  require(
      setting.replay_capacity == 0 || (setting.replay_batch >= 1 && setting.replay_batch <= setting.replay_capacity),
      fmt::format("--replay-batch is {}: give a whole number from 1 to --replay, {}", setting.replay_batch,
                  setting.replay_capacity));
}

void validate_gpu_table(const TabularConfiguration& c, const TabularMode& mode) {
  if (!mode.collects_on_gpu) {
    require(c.gpu_kernels == GpuKernels::kDevice,
            "--gpu-kernels says where the kernels of --collect gpu run: give --collect gpu too");
    return;
  }
  require(c.workers == 1, fmt::format("--collect gpu has one worker, not {}: omit --workers, and give the number of "
                                      "GPU threads with --agents, or with --batch for a model or a pool",
                                      c.workers));
  require(c.step_cost.kind == StepCost::Kind::kNone,
          "--collect gpu cannot add a --step-cost: omit it, or give --collect threads");
  require(c.setting.replay_capacity == 0,
          "agents on a GPU have no replay buffers: omit --replay; --experience pool samples from a fixed buffer");
}

void validate_checkpoints(const TabularConfiguration& c, const TabularMode& mode) {
  const TabularCheckpointSetting& checkpoint = c.checkpoint;
  require(!checkpoint.file.empty() || checkpoint.every_looks == 0,
          "--checkpoint-every needs a file: give --checkpoint");
  if (checkpoint.file.empty() && checkpoint.resume.empty()) return;
  require(mode.has_checkpoints,
          fmt::format("{}: asynchronous workers with their own tables do not support checkpoints: give --schedule "
                      "sync, or --agreement shared",
                      checkpoint.file.empty() ? "--resume" : "--checkpoint"));
}

}  // namespace

void validate(const TabularConfiguration& c) {
  TabularConfiguration members = c;
  options_of(members).check_ranges();
  const TabularMode mode = mode_of(c);
  require(mode.why_not.empty(),
          fmt::format("--algorithm {} --collect {} --experience {} --agreement {}: {}", name_of(c.setting.rule),
                      name_of(c.collect), name_of(c.experience), name_of(c.agreement), mode.why_not));
  require(is_table_name(c.environment), why_no_table(c.environment));
  require(
      !mode.one_worker || c.workers == 1,
      fmt::format("--collect serial has one worker, not {}: choose threads or processes, or --workers 1", c.workers));
  require(
      c.setting.gamma >= 0.0 && c.setting.gamma < 1.0,
      fmt::format("--gamma is {}: Q* is found by value iteration; give a number from 0 to below 1", c.setting.gamma));
  require(c.stop_at_error >= 0.0, fmt::format("--stop-at-error is {}: give 0 (never) or more", c.stop_at_error));
  require(std::isfinite(c.stop_at_return.value_or(0.0)), "--stop-at-return needs a finite number");
  validate_gpu_table(c, mode);
  validate_server(c, mode);
  validate_agents(c);
  validate_checkpoints(c, mode);
}

}  // namespace prl
