#include "runner/tabular/tabular_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <deque>

#include "algorithms/tabular/table_learners.hpp"
#include "algorithms/tabular/transition_source.hpp"
#include "core/numerics/digest.hpp"
#include "envs/tabular/registry.hpp"
#include "parallel/tabular/free_team.hpp"
#include "parallel/tabular/partitioned_sweeps.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "runner/config/core_demand.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/process/rank_reports.hpp"
#include "runner/tabular/tabular_checkpoint.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {
namespace {

TabularGoal goal_of(const TabularConfiguration& c, const TransitionTable& table) {
  TabularGoal goal;
  goal.optimum = optimal_values(table, c.setting.gamma);
  goal.own = c.setting.subsets == 1 ? goal.optimum : optimal_values(table, c.setting.gamma, c.setting.subsets);
  const bool from_start = c.experience == Experience::kAgents && !c.setting.walk.exploring_starts;
  goal.pairs = from_start ? reachable_pairs(table) : std::vector<std::uint8_t>(table.pairs(), 1);
  goal.pair_count = static_cast<std::uint64_t>(std::count(goal.pairs.begin(), goal.pairs.end(), 1));
  goal.largest_value = largest_error(goal.optimum.q, std::vector<double>(table.pairs(), 0.0), goal.pairs);
  goal.own_bias = largest_error(goal.own.q, goal.optimum.q, goal.pairs);
  return goal;
}

template <typename Source>
void run_sweeps(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  const auto batch = static_cast<std::uint64_t>(c.batch);
  const std::uint64_t sweeps_between_looks = std::max<std::uint64_t>(1, c.look_every / batch);
  const SweepPlan plan{parts.table.states(), c.workers, c.batch, c.steps / batch, parts.result.steps / batch};
  SweepLearner<Source> rule(source, parts.bootstrap(), c.setting.step_size, parts.storage.q, parts.storage.after_sweep,
                            parts.storage.visits);
  parts.result.seconds = run_team(place_of(c.collect), c.workers, parts.stop, [&](TeamMember& member) {
    SweepCount& count = parts.storage.counts[static_cast<std::size_t>(member.worker())];
    run_partitioned_sweeps(member, plan, parts.storage.bins, rule, count, [&](std::uint64_t sweeps) {
      if (sweeps % sweeps_between_looks != 0) return false;
      const bool enough = parts.looker.look(sweeps * batch, member.elapsed_seconds());
      parts.take_counts();
      keep_shared_table(parts, sweeps / sweeps_between_looks);
      return enough;
    });
  });
  parts.take_counts();
  parts.result.steps = parts.result.updates;
}

// The serial code: nothing is shared, nobody is met. `keep(looks)` is called after that many whole ones.
template <typename Step, typename Keep>
void run_alone(const TabularParts& parts, const Step& step, const Keep& keep) {
  const TabularConfiguration& c = parts.configuration;
  const double start_seconds = monotonic_seconds();
  // A step that waits is given up by Ctrl-C: none may follow, as it would count and cost nothing.
  const std::uint64_t steps_between_looks_at_stop = c.step_cost.kind == StepCost::Kind::kNone ? 1024 : 1;
  const auto stopped = [&](std::uint64_t step_number) {
    return step_number % steps_between_looks_at_stop == 0 && parts.stop.load(std::memory_order_relaxed);
  };
  std::uint64_t done = parts.result.steps;
  for (bool enough = false; done < c.steps && !enough && !parts.stop.load();) {
    const std::uint64_t last = std::min(c.steps, (done / c.look_every + 1) * c.look_every);
    for (; done < last && !stopped(done); ++done) step(done);
    enough = parts.looker.look(done, monotonic_seconds() - start_seconds);
    if (done % c.look_every == 0) keep(done / c.look_every);
  }
  parts.result.seconds = monotonic_seconds() - start_seconds;
  parts.result.steps = done;
}

// `stand_in(worker, steps)` readies a worker's steps in the place of a process that died after so many of them.
template <typename Step, typename StandIn>
void run_shared(const TabularParts& parts, const Step& step, const StandIn& stand_in) {
  const TabularConfiguration& c = parts.configuration;
  const auto workers = static_cast<std::uint64_t>(c.workers);
  const FreeRunPlan plan{c.steps, std::max<std::uint64_t>(1, c.look_every / workers), parts.goes_on()};
  const std::span<StepCount> counts = parts.storage.steps;
  if (parts.goes_on()) {
    for (std::size_t worker = 0; worker < workers; ++worker) stand_in(worker, counts[worker].steps.load());
  }
  const auto work = [&](TeamMember& member) {
    const auto worker = static_cast<std::size_t>(member.worker());
    if (member.stands_in()) stand_in(worker, counts[worker].steps.load());
    run_free_updates(member, plan, counts, step, [&] {
      const bool enough = parts.looker.look(total_steps(counts), member.elapsed_seconds());
      parts.take_counts();
      keep_shared_table(parts, static_cast<std::uint64_t>(parts.result.looks()));
      return enough;
    });
  };
  const FreeTeamRun run = run_free_team(place_of(c.collect), c.workers, parts.stop, counts, work);
  parts.result.seconds = run.seconds;
  parts.result.faults = run.faults;
  parts.result.steps = total_steps(parts.storage.steps);
}

template <typename Source>
void run_one_table(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  if (parts.mode.one_worker) {
    const SingleLearner<Source> learner(source, parts.bootstrap(), c.setting.step_size, parts.storage.q,
                                        parts.storage.visits);
    run_alone(parts, learner, [&](std::uint64_t looks) { keep_shared_table(parts, looks); });
  } else {
    const SharedLearner<Source> learner(source, parts.bootstrap(), c.setting.step_size, parts.storage.q,
                                        parts.storage.visits);
    run_shared(parts, learner, [](std::size_t, std::uint64_t) {});
  }
  parts.result.updates = parts.result.steps;
}

template <typename Cells>
void run_agents(const TabularParts& parts) {
  const TabularConfiguration& c = parts.configuration;
  const auto count = static_cast<std::uint64_t>(c.agents);
  std::deque<TabularAgent<TransitionTable, Cells>> agents;
  for (std::uint32_t agent = 0; agent < count; ++agent) {
    agents.emplace_back(parts.table, c.setting, parts.storage.q, parts.storage.visits, agent);
  }
  // Agents of worker w of W are those whose number is w modulo W: theirs are the steps that a worker does.
  const auto workers = static_cast<std::uint64_t>(c.workers);
  const auto step = [&](std::uint64_t index) {
    pay_step_cost(c.step_cost, 1, parts.stop);
    auto& agent = agents[index % count];
    const std::uint64_t before = agent.updates();
    agent.step();
    std::uint64_t& updates = parts.storage.counts[index % workers].updates;
    RelaxedCells::store(updates, updates + agent.updates() - before);
  };
  if (parts.mode.one_worker) {
    const auto add_agents = [&](RunState& state) {
      for (auto& agent : agents) agent.add_state(state, count);
    };
    RunState state;
    add_agents(state);
    restore_state(c, state);
    run_alone(parts, step, [&](std::uint64_t looks) {
      parts.take_counts();
      keep_shared_table(parts, looks, add_agents);
    });
    parts.take_counts();
    keep_last_shared_table(parts, add_agents);
  } else {
    // A worker's agents step in turn, so that each has made its part of the worker's steps.
    run_shared(parts, step, [&](std::size_t worker, std::uint64_t steps) {
      const std::uint64_t own_agents = count / workers;
      for (std::uint64_t i = 0; i < own_agents; ++i) {
        agents[worker + i * workers].stand_in_after((steps + own_agents - 1 - i) / own_agents);
      }
    });
  }
  parts.take_counts();
}

// Gathered from the model, with a seed of its own: its transitions are not the run's draws.
std::vector<TabularTransition> gather_pool(const TabularConfiguration& c, const TransitionTable& table) {
  std::vector<TabularTransition> pool;
  if (c.experience != Experience::kPool) return pool;
  const ModelSource model(table, ~c.setting.seed);
  for (int i = 0; i < c.pool; ++i) pool.push_back(model(static_cast<std::uint64_t>(i)));
  return pool;
}

// With a session as one of its ranks, of which only rank 0 has a result.
TabularResult run_here(const TabularConfiguration& c, const TabularMode& mode, const std::atomic<bool>& stop,
                       const LookListener& listener, MpiSession* session) {
  const double begin = monotonic_seconds();
  const bool looks = session == nullptr || session->rank() == 0;
  TabularResult result = reached_before(c);
  const double seconds_before = result.seconds;
  const double total_seconds_before = result.total_seconds;
  const TransitionTable table = transition_table(c.environment);
  if (looks) result.goal = goal_of(c, table);
  const std::vector<TabularTransition> pool = gather_pool(c, table);
  TableStorage storage(table.pairs(), c.workers, mode.batch);
  TableLooker looker(c, listener, storage.q, result);
  result.start_up_seconds = monotonic_seconds() - begin;
  TabularConfiguration to_run = c;
  // A solved run makes no more steps. Each asynchronous worker would fill up its own share of the total.
  if (result.reached) to_run.steps = mode.asynchronous ? 0 : result.steps;
  const TabularParts parts{to_run, mode, table, pool, stop, storage, looker, result, session};
  if (!mode.local_parameters) restore_shared_table(parts);
  mode.learn(parts);
  if (!looks) return result;
  // Serial agents, a GPU and workers with tables of their own have more state, and have saved it.
  const bool saved = mode.local_parameters || (c.experience == Experience::kAgents && mode.one_worker);
  if (!saved && !mode.collects_on_gpu) keep_last_shared_table(parts);
  result.seconds += seconds_before;
  result.error = largest_error(storage.q, result.goal.optimum.q, result.goal.pairs);
  result.own_error = largest_error(storage.q, result.goal.own.q, result.goal.pairs);
  const std::span<const double> values = storage.q;
  const std::string_view bytes(reinterpret_cast<const char*>(values.data()), values.size_bytes());
  result.values_digest = digest_of_bytes({&bytes, 1});
  result.values.assign(values.begin(), values.end());
  result.interrupted = stop.load();
  result.total_seconds = total_seconds_before + monotonic_seconds() - begin;
  return result;
}

}  // namespace

void run_in_sweeps(const TabularParts& parts) {
  with_samples(parts, [&](const auto& source) { run_sweeps(parts, source); });
}

void run_on_one_table(const TabularParts& parts) {
  if (parts.configuration.experience != Experience::kAgents) {
    with_samples(parts, [&](const auto& source) { run_one_table(parts, source); });
  } else if (parts.mode.one_worker) {
    run_agents<PlainCells>(parts);
  } else {
    run_agents<RelaxedCells>(parts);
  }
}

void limit_curve(TabularResult& result, int limit) {
  const long stride = stride_of(result.looks(), limit);
  keep_last_of_strides(result.curve, &TabularPoint::look, stride, stride != stride_of(result.looks() - 1, limit));
}

std::optional<TabularResult> run_tabular(const TabularConfiguration& c, const std::atomic<bool>& stop,
                                         const LookListener& listener, const ResultListener& keep) {
  std::optional<TabularResult> result;
  const TabularMode mode = mode_of(c);
  const CoreChoice cores(core_demand_of_workers(c.workers));
  if (!mode.uses_mpi) {
    result = run_here(c, mode, stop, listener, nullptr);
    keep(*result);
    return result;
  }
  MpiSession session(std::nullopt, mode.concurrent_mpi_calls ? RankThreads::kTogether : RankThreads::kInTurn);
  tell_errors_of_rank(session.rank(), [&] {
    check_joined_ranks(session.size());
    result = run_here(c, mode, stop, listener, &session);
    if (session.rank() == 0) keep(*result);
  });
  if (session.rank() > 0) result.reset();
  return result;
}

}  // namespace prl
