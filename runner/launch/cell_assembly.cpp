#include "runner/launch/cell_assembly.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <system_error>
#include <thread>
#include <vector>

#include "parallel/collect/mpi/mpi_collector.hpp"
#include "parallel/collect/mpi/mpi_step_link.hpp"
#include "parallel/collect/process_collector.hpp"
#include "parallel/collect/process_step_link.hpp"
#include "parallel/collect/remote_collector.hpp"
#include "parallel/collect/serial_collector.hpp"
#include "parallel/collect/thread_collector.hpp"
#include "parallel/collect/threaded_actor.hpp"
#include "parallel/schedule/collecting_ahead.hpp"
#include "parallel/schedule/companions.hpp"
#include "parallel/schedule/free_actors.hpp"
#include "parallel/schedule/mpi/mpi_actors.hpp"
#include "parallel/transport/core_share.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "parallel/transport/mpi/mpi_transport.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/launch/cell_parts.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/mpi_learner_cells.hpp"
#include "runner/launch/parameter_cells.hpp"
#include "runner/launch/rank_warnings.hpp"
#include "runner/launch/split_cells.hpp"
#include "runner/launch/traced_workers.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/rank_errors.hpp"
#include "runner/trainers/central_rounds.hpp"
#include "runner/trainers/free_learner_rounds.hpp"
#include "runner/trainers/free_rounds.hpp"
#include "runner/trainers/gpu_collector.hpp"
#include "runner/trainers/kernel_rounds.hpp"
#include "runner/trainers/resident_rounds.hpp"

namespace prl {
namespace {

CellParts parts_of(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment) {
  NetworkLayout of_workers = layout;
  of_workers.spec.device = Device::kCpu;
  const ActorSetting setting{of_workers,
                             c.seed,
                             c.step_cost,
                             exploration_of(c.rule, c.environments),
                             c.episodes_per_round() / c.environments,
                             c.reset_cost,
                             states_before(c),
                             c.stagger_resets};
  const CollectionPlan plan{.workers = c.workers,
                            .environments = c.environments,
                            .beside = c.pipelined() ? 1 : 0,
                            .parameter_count = layout.acting_count,
                            .layout = segment_layout(c),
                            .grain = c.grain,
                            .slow_worker = c.slow_worker,
                            .slow_factor = c.slow_factor,
                            .cut_share = c.cut_stragglers.value_or(0.0),
                            .by_speed = c.balance == Balance::kSpeed,
                            .broadcast = c.broadcast,
                            .slow_start = is_hosted(c.environment)};
  return {c, layout, with_threads(traced(environment.actors(setting)), c.threads_per_worker, c.workers),
          traced(environment.batches(setting)), plan};
}

// Throws std::runtime_error unless this process may have as many threads as it is going to start. oneTBB would make do
// with fewer, or end the program.
void require_threads(const RunConfiguration& c) {
  const bool threads_collect = c.collect == CollectMode::kThreads;
  int count = (threads_collect ? c.workers - 1 : 0) + c.learner_threads - 1;
  // Elsewhere worker 0 is the learner's thread, but where a courier carries messages beside it.
  if (c.pipelined() || (c.central_learner_runs_free() && c.collect != CollectMode::kProcesses)) ++count;
  std::atomic<bool> release{false};
  std::string error;
  std::vector<std::thread> threads;
  try {
    for (int i = 0; i < count; ++i) threads.emplace_back([&release] { release.wait(false); });
  } catch (const std::system_error& failure) {
    error = failure.what();
  }
  release.store(true);
  release.notify_all();
  for (std::thread& thread : threads) thread.join();
  if (!error.empty()) {
    throw std::runtime_error(
        fmt::format("{} more threads could not be started: {}; use fewer --workers or --learner-threads, or raise the "
                    "limit on processes (ulimit -u)",
                    count, error));
  }
}

// `collector` in a thread of its own, one round ahead of the learner.
std::unique_ptr<Collector> collecting_ahead(const CellParts& parts, std::unique_ptr<Collector> collector) {
  const RunConfiguration& c = parts.configuration;
  const int recorders = c.inference == InferencePlace::kLearner ? 1 : c.workers;
  auto ahead = std::make_unique<CollectingAhead>(parts.plan, environments_of(0, recorders, c.environments),
                                                 std::move(collector), c.warmup_rounds + c.rounds,
                                                 [&c](long round) { return c.pays_step_cost(round); });
  if (c.checkpoint.resumed == nullptr) return ahead;
  AlignedBuffer<float> acting(parts.layout.acting_count);
  RunState state;
  state.add(name_of_delayed(0), acting.span());
  restore_state(c, state);
  ahead->continue_at(rounds_done_before(c), acting.span());
  return ahead;
}

void learn_centrally(const CellParts& parts, std::unique_ptr<Collector> collector, const LearnerMain& learner_main) {
  require_threads(parts.configuration);
  if (parts.configuration.pipelined()) collector = collecting_ahead(parts, std::move(collector));
  CentralRounds rounds(parts.configuration, parts.layout, std::move(collector));
  learner_main(rounds);
}

std::unique_ptr<Collector> make_remote_collector(const CellParts& parts, std::unique_ptr<StepLink> link) {
  const RunConfiguration& c = parts.configuration;
  auto collector = std::make_unique<RemoteCollector>(parts.plan, parts.layout, c.seed, parts.batches, std::move(link),
                                                     exploration_of(c.rule, c.environments),
                                                     c.checkpoint.resumed ? states_before(c)->steps : 0);
  if (c.checkpoint.resumed) collector->restore_states(*states_before(c));
  return collector;
}

std::unique_ptr<PolicyRolloutRun> make_rollouts(const CellParts& parts) {
  const RunConfiguration& c = parts.configuration;
  const PolicyRolloutSetting setting{c.environment,
                                     c.seed,
                                     c.environments,
                                     c.steps_per_environment(),
                                     parts.plan.layout.cut_rows > 0,
                                     RolloutLaunches::kWholeSegment,
                                     c.solved_return,
                                     states_before(c).get(),
                                     c.stagger_resets};
  return c.gpu_kernels == GpuKernels::kDevice ? policy_rollouts_on_device(setting, parts.layout)
                                              : policy_rollouts_on_host(setting, parts.layout);
}

void learn_in_place(const CellParts& parts, const LearnerMain& learner_main) {
  ResidentRounds rounds(parts.configuration, parts.layout, make_rollouts(parts));
  learner_main(rounds);
}

// The collectors whose workers live in this process or are forked by it.
std::unique_ptr<Collector> make_local_collector(const CellParts& parts) {
  const RunConfiguration& c = parts.configuration;
  if (c.collect == CollectMode::kGpu) return std::make_unique<GpuCollector>(parts.plan, make_rollouts(parts));
  if (c.collect == CollectMode::kSerial) return std::make_unique<SerialCollector>(parts.plan, parts.actors);
  if (c.collect == CollectMode::kThreads) return std::make_unique<ThreadCollector>(parts.plan, parts.actors);
  if (c.inference == InferencePlace::kWorkers) return std::make_unique<ProcessCollector>(parts.plan, parts.actors);
  return make_remote_collector(parts, std::make_unique<ProcessStepLink>(parts.plan, parts.batches));
}

void learn_beside(const CellParts& parts, std::unique_ptr<SegmentSource> actors, const LearnerMain& learner_main) {
  FreeRounds rounds(parts.configuration, parts.layout, std::move(actors));
  learner_main(rounds);
}

CompanionPlace place_beside(const RunConfiguration& c) {
  return c.collect == CollectMode::kThreads ? CompanionPlace::kThreads : CompanionPlace::kProcesses;
}

void learn_beside_free_actors(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  require_threads(c);
  learn_beside(parts, std::make_unique<FreeActors>(parts.plan, place_beside(c), c.queue_depth, parts.actors),
               learner_main);
}

// Every worker learns from its own segments and waits for nobody; they share parameters.
void learn_freely(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  const CompanionPlace place = place_beside(c);
  require_threads(c);
  FreeLearnerBoard board(c, parts.layout.parameter_count);
  const auto serve = [&](int worker) {
    request_precise_sleep();
    const CoreShare share(worker, c.workers);
    FreeLearnerMember member(c, parts.layout, board, worker, make_own_actor(parts, worker), waiter_for(c.workers));
    member.worker().serve(board.tickets(), waiter_for(c.workers));
  };
  Companions others(
      place, c.workers, serve, [&board] { board.tickets().end(); },
      [&board](int worker) { return board.recover(worker); });
  const CoreShare share(0, c.workers);
  FreeLearnerRounds rounds(c, parts.layout, board, make_own_actor(parts, 0), others);
  learner_main(rounds);
}

// Rank 0 learns beside the others, which act.
void run_freely_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  if (session.rank() > 0) return serve_mpi_learner(parts.plan, parts.actors, session);
  require_threads(c);
  if (!c.spawn.actors) {
    return learn_beside(parts, std::make_unique<MpiActors>(parts.plan, c.queue_depth, session), learner_main);
  }
  auto spawner = std::make_unique<MpiSpawner>(c.spawn.command, SpawnSetting::place_word);
  EnvironmentWarnings* const warnings = environment_of(c).warnings();
  const TextHandler receiver = warnings != nullptr ? receiver_of_warnings(*warnings) : nullptr;
  learn_beside(parts, std::make_unique<MpiActors>(parts.plan, c.queue_depth, session, std::move(spawner), receiver),
               learner_main);
}

void work_as_rank(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  const bool learner = session.rank() == 0;
  const bool remote = c.inference == InferencePlace::kLearner;
  if (learner && c.agreement != Agreement::kNone) {
    session.watch_with([&session] { pass_on_stop(session.stop()); });
  }
  if (c.central_learner_runs_free()) {
    run_freely_as_rank(parts, session, learner_main);
  } else if (c.free_running()) {
    learn_freely_as_rank(parts, session, learner_main);
  } else if (c.agreement == Agreement::kAllReduce) {
    learn_split_as_rank(parts, session, learner_main);
  } else if (c.meets_on_parameters()) {
    MpiTransport transport(session);
    meet_as_member(c, parts.layout, transport, make_own_actor(parts, session.rank()), session.stop(), learner_main);
  } else if (learner && remote) {
    learn_centrally(parts, make_remote_collector(parts, std::make_unique<MpiStepLink>(parts.plan, session)),
                    learner_main);
  } else if (learner) {
    learn_centrally(parts, std::make_unique<MpiCollector>(parts.plan, parts.actors, session), learner_main);
  } else if (remote) {
    serve_mpi_steps(parts.plan, parts.batches, session);
  } else {
    serve_mpi_collector(parts.plan, parts.actors, session);
  }
}

bool run_in_ranks(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  EnvironmentWarnings* const warnings = environment_of(c).warnings();
  if (!c.spawn.place.empty()) {
    const auto connected = [warnings](const LifelineCall& line) {
      if (warnings != nullptr) send_warnings_to_learner(*warnings, line);
    };
    serve_starting_learner(parts.plan, parts.actors, parse_spawned_place(c.spawn.place), connected);
    return false;
  }
  std::optional<JobBeside> beside;
  if (c.spawn.actors) beside = JobBeside{0, c.workers + 1};
  // Where workers average in pairs, a thread beside each answers.
  const bool answers = c.gossips() && c.free_running();
  MpiSession session(beside, answers ? RankThreads::kTogether : RankThreads::kInTurn);
  tell_errors_of_rank(session.rank(), [&] {
    if (!c.spawn.actors) check_joined_ranks(session.size());
    if (c.cut_stragglers && session.ranks_on_host() != session.size()) {
      throw std::runtime_error(
          "--cut-stragglers: the ranks need shared memory and are on several hosts; start them on one, or omit it");
    }
    const int first_actor = c.central_learner_runs_free() ? 1 : 0;
    if (warnings != nullptr) quieten_later_ranks(*warnings, session.rank(), first_actor);
    work_as_rank(parts, session, learner_main);
    if (warnings != nullptr) gather_warnings(*warnings, session, first_actor);
    if (tracing) write_trace(session);
  });
  return session.rank() == 0;
}

}  // namespace

bool run_cell(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment,
              const LearnerMain& learner_main) {
  const CellParts parts = parts_of(c, layout, environment);
  if (c.collect == CollectMode::kMpi) return run_in_ranks(parts, learner_main);
  if (c.free_running() && c.agreement != Agreement::kNone) {
    learn_freely(parts, learner_main);
  } else if (c.meets_on_parameters()) {
    require_threads(c);
    meet_beside_companions(c, layout, parts.actors, learner_main);
  } else if (c.free_running()) {
    learn_beside_free_actors(parts, learner_main);
  } else if (c.collect == CollectMode::kProcesses && c.agreement == Agreement::kAllReduce) {
    learn_split_in_processes(parts, learner_main);
  } else if (c.gpu_learner == GpuLearner::kKernels) {
    KernelRounds rounds(c, layout);
    learner_main(rounds);
  } else if (c.collect == CollectMode::kGpu && learns_in_place(c)) {
    learn_in_place(parts, learner_main);
  } else {
    learn_centrally(parts, make_local_collector(parts), learner_main);
  }
  return true;
}

}  // namespace prl
