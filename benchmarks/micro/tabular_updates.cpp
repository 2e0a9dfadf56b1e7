// Tabular Q-learning and SARSA: updates of cells, steps of agents, and the parallel forms around one table.
//
//   tabular/update/CELLS/states:N              one update of one cell, 4 actions, constant step size; CELLS: plain, or
//                                              relaxed atomics
//   tabular/serial/model|pool                  the serial code: a transition drawn, then the update, plain cells
//   tabular/partition/PLACE/workers:W          sweeps of 4,096 transitions drawn from the model, divided by owner of the
//                                              state, in lock-step
//   tabular/replay/PLACE/workers:W             sweeps of 4,096 transitions drawn from a pool of 100,000, likewise
//   tabular/unsynchronised/PLACE/workers:W     transitions drawn from the model, one table written by all
//   tabular/pool/PLACE/workers:W               transitions drawn from the pool, one table written by all
//   tabular/agents/PLACE/workers:W             W epsilon-greedy agents of 100-step episodes that share one table
//   tabular/sarsa_agents/PLACE/workers:W       the same, learning by SARSA
//   tabular/step/q-learning|sarsa/TABLE        one step of one such agent, on every table that `prl list` has
//
// PLACE: serial, threads, processes. The parallel forms run on a random table of 1,024 states and 8 actions. The clock
// is the team's own, from when all workers have started to when all have finished. Transitions of tabular/update are
// drawn beforehand, its cells are hit at random. Speedups count against tabular/serial, not against one worker of a form.
// Workers with tables of their own are table_agreements' subject.
#include <deque>
#include <string>
#include <vector>

#include "algorithms/tabular/table_learners.hpp"
#include "algorithms/tabular/tabular_agent.hpp"
#include "algorithms/tabular/transition_source.hpp"
#include "benchmarks/loops/tables.hpp"
#include "benchmarks/micro/support/harness.hpp"
#include "benchmarks/micro/support/required_work.hpp"
#include "envs/tabular/registry.hpp"
#include "parallel/tabular/table_storage.hpp"

namespace prl {
namespace {

constexpr std::uint64_t kSeed = 1;
constexpr int kBatch = 4096;
constexpr std::uint64_t kSweeps = 64;
constexpr std::uint64_t kSteps = kSweeps * kBatch;  // of a team's run

using Source = ModelSource<TransitionTable>;
using Agent = TabularAgent<TransitionTable, RelaxedCells>;

// An update reads the next state's row and changes a cell: two cache lines, wherever they lie in the table.
void require_updates(benchmark::State& state, double updates, std::size_t pairs, int workers = 1) {
  const int cores = cores_at_work(workers);
  require(state, {.span_bytes = static_cast<double>(pairs * sizeof(double)),
                  .random_lines = 2.0 * updates / cores,
                  .cores = cores});
}

template <typename Cells>
void update_cells(benchmark::State& state, int states) {
  constexpr int kActions = 4;
  constexpr std::size_t kTransitions = 1 << 16;
  const std::size_t pairs = static_cast<std::size_t>(states) * kActions;
  std::vector<double> q(pairs, 0.0);
  std::vector<std::uint32_t> visits(pairs, 0);
  std::vector<TabularTransition> transitions(kTransitions);
  Rng rng(kSeed, RandomPurpose::kTransition, 0, 0);
  for (TabularTransition& transition : transitions) {
    const auto count = static_cast<std::uint32_t>(states);
    transition = {static_cast<int>(rng.below(count)), static_cast<int>(rng.below(kActions)),
                  static_cast<int>(rng.below(count)), 0, rng.uniform<double>()};
  }
  const BootstrapSetting bootstrap{kActions, kTableGamma, 1};
  const StepSize step_size = StepSize::constant(0.1);
  std::size_t next = 0;
  for (auto _ : state) {
    const TabularTransition& transition = transitions[next];
    update_pair<Cells>(q, visits, pair_index(kActions, transition.state, transition.action),
                       q_learning_target<Cells>(q, transition, bootstrap), step_size);
    next = (next + 1) % kTransitions;
  }
  benchmark::DoNotOptimize(q.data());
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  require_updates(state, 1.0, pairs);
}

const TransitionTable& table() {
  static const TransitionTable made = random_table(1024);
  return made;
}

const std::vector<TabularTransition>& pool() {
  static const std::vector<TabularTransition> gathered = [] {
    std::vector<TabularTransition> transitions;
    const Source source(table(), kSeed);
    for (std::uint64_t i = 0; i < 100'000; ++i) transitions.push_back(source(i));
    return transitions;
  }();
  return gathered;
}

template <typename TransitionSource>
void learn_serially(benchmark::State& state, const TransitionSource& source) {
  TableUpdateLoop<TransitionSource, PlainCells> loop(table(), source);
  std::uint64_t index = 0;
  for (auto _ : state) loop.update(index++ % kSteps);
  benchmark::DoNotOptimize(loop);
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  require_updates(state, 1.0, table().pairs());
}

struct Team {
  TeamPlace place;
  int workers;

  double run(const TeamWork& work) const {
    const std::atomic<bool> stop{false};
    return run_team(place, workers, stop, work);
  }
  std::size_t members() const { return static_cast<std::size_t>(workers); }
};

TableStorage storage_of(const Team& team) { return {table().pairs(), team.workers, kBatch}; }

void finish(benchmark::State& state, const Team& team) {
  set_rate(state, "updates/s", static_cast<double>(state.iterations() * kSteps));
  label_oversubscribed(state, team.workers);
  require_updates(state, static_cast<double>(kSteps), table().pairs(), team.workers);
}

template <typename TransitionSource>
void sweep(benchmark::State& state, const Team& team, const TransitionSource& source) {
  TableStorage storage = storage_of(team);
  SweepLearner<TransitionSource> rule(source, {table().actions(), kTableGamma, 1}, StepSize::power(0.8), storage.q,
                                      storage.after_sweep, storage.visits);
  const SweepPlan plan{table().states(), team.workers, kBatch, kSweeps};
  for (auto _ : state) {
    state.SetIterationTime(team.run([&](TeamMember& member) {
      SweepCount& count = storage.counts[static_cast<std::size_t>(member.worker())];
      run_partitioned_sweeps(member, plan, storage.bins, rule, count, [](std::uint64_t) { return false; });
    }));
  }
  finish(state, team);
}

void run_free(benchmark::State& state, const Team& team, TableStorage& storage, const auto& step) {
  const FreeRunPlan plan{.steps = kSteps, .look_every = kSteps};
  for (auto _ : state) {
    state.SetIterationTime(team.run(
        [&](TeamMember& member) { run_free_updates(member, plan, storage.steps, step, [] { return false; }); }));
  }
  finish(state, team);
}

template <typename TransitionSource>
void share(benchmark::State& state, const Team& team, const TransitionSource& source) {
  TableStorage storage = storage_of(team);
  const SharedLearner<TransitionSource> learner(source, {table().actions(), kTableGamma, 1}, StepSize::power(0.8),
                                                storage.q, storage.visits);
  run_free(state, team, storage, learner);
}

void step_agent(benchmark::State& state, TabularRule rule, const TableInfo& info) {
  const TransitionTable walked = transition_table(info.name);
  TableAgentLoop<PlainCells> loop(walked, agent_setting(rule, info.time_limit));
  for (auto _ : state) benchmark::DoNotOptimize(loop.once());
  set_rate(state, "updates/s", static_cast<double>(state.iterations()));
  require_updates(state, 1.0, walked.pairs());
}

template <TabularRule kRule>
void explore(benchmark::State& state, const Team& team) {
  TableStorage storage = storage_of(team);
  const TabularAgentSetting setting = agent_setting(kRule, 100);
  std::deque<Agent> agents;
  for (std::uint32_t agent = 0; agent < team.members(); ++agent) {
    agents.emplace_back(table(), setting, storage.q, storage.visits, agent);
  }
  run_free(state, team, storage, [&](std::uint64_t index) { agents[index % team.members()].step(); });
}

using Form = void (*)(benchmark::State& state, const Team& team);

void register_form(const std::string& name, Form form) {
  const auto add = [&](const Team& team) {
    const std::string full = name + "/" + std::string(name_of(team.place)) + "/workers:" + std::to_string(team.workers);
    benchmark::RegisterBenchmark(full.c_str(), form, team)->UseManualTime()->Unit(benchmark::kMillisecond);
  };
  add({TeamPlace::kSerial, 1});
  for (const TeamPlace place : {TeamPlace::kThreads, TeamPlace::kProcesses}) {
    for (const int workers : {1, 2, 4}) add({place, workers});
  }
}

void register_steps(const std::string& name_of_rule, TabularRule rule) {
  for (const TableInfo& info : tables()) {
    const std::string name = "tabular/step/" + name_of_rule + "/" + info.name;
    benchmark::RegisterBenchmark(name.c_str(), step_agent, rule, info);
  }
}

template <typename Cells>
void register_updates(const std::string& cells) {
  for (const int states : {16, 256, 4096, 65'536, 1'000'000}) {
    const std::string name = "tabular/update/" + cells + "/states:" + std::to_string(states);
    benchmark::RegisterBenchmark(name.c_str(), update_cells<Cells>, states);
  }
}

}  // namespace
}  // namespace prl

int main(int argc, char** argv) {
  using namespace prl;
  register_updates<PlainCells>("plain");
  register_updates<RelaxedCells>("relaxed");
  benchmark::RegisterBenchmark("tabular/serial/model",
                               [](benchmark::State& state) { learn_serially(state, Source(table(), kSeed)); });
  benchmark::RegisterBenchmark("tabular/serial/pool",
                               [](benchmark::State& state) { learn_serially(state, PoolSource(pool(), kSeed)); });
  register_form("tabular/partition",
                [](benchmark::State& state, const Team& team) { sweep(state, team, Source(table(), kSeed)); });
  register_form("tabular/replay",
                [](benchmark::State& state, const Team& team) { sweep(state, team, PoolSource(pool(), kSeed)); });
  register_form("tabular/unsynchronised",
                [](benchmark::State& state, const Team& team) { share(state, team, Source(table(), kSeed)); });
  register_form("tabular/pool",
                [](benchmark::State& state, const Team& team) { share(state, team, PoolSource(pool(), kSeed)); });
  register_form("tabular/agents", explore<TabularRule::kQLearning>);
  register_form("tabular/sarsa_agents", explore<TabularRule::kSarsa>);
  register_steps("q-learning", TabularRule::kQLearning);
  register_steps("sarsa", TabularRule::kSarsa);
  return run_benchmarks(argc, argv);
}
