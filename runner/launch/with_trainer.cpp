#include "runner/launch/with_trainer.hpp"

#include <optional>
#include <stdexcept>
#include <string>

#include "parallel/collect/threaded_actor.hpp"
#include "parallel/schedule/mpi/mpi_actors.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"
#include "runner/config/core_demand.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/io/trace_file.hpp"
#include "runner/launch/module_workers.hpp"
#include "runner/launch/run_accounting.hpp"
#include "runner/process/interrupt.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/process/rank_reports.hpp"
#include "runner/trainers/trainer_inputs.hpp"

namespace prl {
namespace {

TrainerInputs inputs_of(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment,
                        const ModuleWorkers& module) {
  const ModeDescriptor& mode = c.mode;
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
                            .beside = mode.learner_beside_workers && !mode.asynchronous ? 1 : 0,
                            .parameter_count = layout.acting_count,
                            .layout = segment_layout(c),
                            .grain = c.grain,
                            .slow_worker = c.slow_worker,
                            .slow_factor = c.slow_factor,
                            .cut_share = c.cut_stragglers.value_or(0.0),
                            .by_speed = c.balance == Balance::kSpeed,
                            .broadcast = c.broadcast,
                            .slow_start = is_hosted(c.environment),
                            .max_lag = c.on_max_lag == OnMaxLag::kWait ? c.max_lag : std::nullopt,
                            .order = c.order,
                            .rollouts_per_version = c.rollouts_per_batch(),
                            .min_share = c.min_share_to_keep()};
  return {c, layout, with_threads(module.guarded(environment.actors(setting)), c.threads_per_worker, c.workers),
          environment.batches(setting), plan};
}

bool run_in_ranks(const TrainerInputs& inputs, const ModeDescriptor& mode, const ModuleWorkers& module,
                  const LearnerMain& learner_main) {
  const RunConfiguration& c = inputs.configuration;
  EnvironmentWarnings* const warnings = environment_of(c).warnings();
  if (!c.spawn.place.empty()) {
    const auto connected = [warnings](const LifelineCall& line) {
      if (warnings != nullptr) send_warnings_to_learner(*warnings, line);
    };
    serve_starting_learner(inputs.plan, inputs.actors, parse_spawned_place(c.spawn.place), connected);
    return false;
  }
  std::optional<JobBeside> beside;
  if (c.spawn.actors) beside = JobBeside{0, c.workers + 1};
  MpiSession session(beside, mode.concurrent_mpi_calls ? RankThreads::kTogether : RankThreads::kInTurn);
  tell_errors_of_rank(session.rank(), [&] {
    if (!c.spawn.actors) check_joined_ranks(session.size());
    if (c.cut_stragglers && session.ranks_on_host() != session.size()) {
      throw std::runtime_error(
          "--cut-stragglers: the ranks need shared memory and are on several hosts; start them on one, or omit it");
    }
    if (warnings != nullptr) quieten_later_ranks(*warnings, session.rank(), mode.first_acting_rank);
    if (session.rank() == 0 && !mode.central_learner) session.watch_with([&session] { pass_on_stop(session.stop()); });
    module.join_ranks(session);
    mode.run_as_rank(inputs, session, learner_main);
    module.gather_failure(session);
    if (warnings != nullptr) gather_warnings(*warnings, session, mode.first_acting_rank);
    // Spawned actors are jobs of their own, whose accounts do not reach the learner.
    if (accounts_started() && !c.spawn.actors) gather_accounts(session);
    if (tracing) write_trace(session);
  });
  return session.rank() == 0;
}

}  // namespace

bool with_trainer(const RunConfiguration& c, const NetworkLayout& layout, const EnvironmentEntry& environment,
                  const LearnerMain& learner_main) {
  const ModeDescriptor& mode = c.mode;
  if (mode != mode_of(c)) throw std::logic_error("the configuration was changed, and its mode was not derived again");
  const CoreChoice cores(core_demand_of(c));
  const ModuleWorkers module(c);
  const TrainerInputs inputs = inputs_of(c, layout, environment, module);
  if (mode.uses_mpi) return run_in_ranks(inputs, mode, module, module.after_start_up(learner_main));
  mode.run(inputs, module.after_start_up(learner_main));
  return true;
}

}  // namespace prl
