#include "runner/launch/central_cells.hpp"

#include "parallel/collect/mpi/mpi_collector.hpp"
#include "parallel/collect/mpi/mpi_step_link.hpp"
#include "parallel/collect/process_collector.hpp"
#include "parallel/collect/process_step_link.hpp"
#include "parallel/collect/remote_collector.hpp"
#include "parallel/collect/serial_collector.hpp"
#include "parallel/collect/thread_collector.hpp"
#include "parallel/schedule/collecting_ahead.hpp"
#include "parallel/schedule/free_actors.hpp"
#include "parallel/schedule/mpi/mpi_actors.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/launch/rank_warnings.hpp"
#include "runner/trainers/adaptive_rounds.hpp"
#include "runner/trainers/central_rounds.hpp"
#include "runner/trainers/free_rounds.hpp"
#include "runner/trainers/gpu_collector.hpp"
#include "runner/trainers/kernel_rounds.hpp"
#include "runner/trainers/resident_rounds.hpp"

namespace prl {
namespace {

// Runs `collector` in a thread of its own, one round ahead of the learner.
std::unique_ptr<Collector> collecting_ahead(const CellParts& parts, std::unique_ptr<Collector> collector) {
  const RunConfiguration& c = parts.configuration;
  const int recorders = mode_of(c).central_inference ? 1 : c.workers;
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
  if (mode_of(parts.configuration).learner_beside_workers) collector = collecting_ahead(parts, std::move(collector));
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

void learn_beside(const CellParts& parts, std::unique_ptr<SegmentSource> actors, const LearnerMain& learner_main) {
  FreeRounds rounds(parts.configuration, parts.layout, std::move(actors));
  learner_main(rounds);
}

}  // namespace

void learn_serially(const CellParts& parts, const LearnerMain& learner_main) {
  learn_centrally(parts, std::make_unique<SerialCollector>(parts.plan, parts.actors), learner_main);
}

void learn_from_threads(const CellParts& parts, const LearnerMain& learner_main) {
  if (parts.configuration.auto_workers) {
    require_threads(parts.configuration);
    AdaptiveRounds rounds(parts.configuration, parts.layout, parts.plan, parts.actors);
    return learner_main(rounds);
  }
  learn_centrally(parts, std::make_unique<ThreadCollector>(parts.plan, parts.actors), learner_main);
}

void learn_from_processes(const CellParts& parts, const LearnerMain& learner_main) {
  learn_centrally(parts, std::make_unique<ProcessCollector>(parts.plan, parts.actors), learner_main);
}

void learn_from_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  if (session.rank() > 0) return serve_mpi_collector(parts.plan, parts.actors, session);
  learn_centrally(parts, std::make_unique<MpiCollector>(parts.plan, parts.actors, session), learner_main);
}

void learn_from_gpu(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  const std::string_view learner = name_of_gpu_learner(c);
  if (learner == "kernels") {
    KernelRounds rounds(c, parts.layout);
    learner_main(rounds);
  } else if (learner == "in-place") {
    ResidentRounds rounds(c, parts.layout, make_rollouts(parts));
    learner_main(rounds);
  } else {
    learn_centrally(parts, std::make_unique<GpuCollector>(parts.plan, make_rollouts(parts)), learner_main);
  }
}

std::string_view name_of_gpu_learner(const RunConfiguration& c) { return learner_of_gpu_rollouts(c).name; }

void infer_for_processes(const CellParts& parts, const LearnerMain& learner_main) {
  auto link = std::make_unique<ProcessStepLink>(parts.plan, parts.batches);
  learn_centrally(parts, make_remote_collector(parts, std::move(link)), learner_main);
}

void infer_for_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
  if (session.rank() > 0) return serve_mpi_steps(parts.plan, parts.batches, session);
  auto link = std::make_unique<MpiStepLink>(parts.plan, session);
  learn_centrally(parts, make_remote_collector(parts, std::move(link)), learner_main);
}

void learn_beside_actors(const CellParts& parts, const LearnerMain& learner_main) {
  const RunConfiguration& c = parts.configuration;
  require_threads(c);
  auto actors = std::make_unique<FreeActors>(parts.plan, place_of_workers(c), c.queue_depth, parts.actors);
  learn_beside(parts, std::move(actors), learner_main);
}

void learn_beside_actor_ranks(const CellParts& parts, MpiSession& session, const LearnerMain& learner_main) {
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

}  // namespace prl
