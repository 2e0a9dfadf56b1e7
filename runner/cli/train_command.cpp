#include <fmt/format.h>

#include <cstdio>
#include <exception>
#include <filesystem>

#include "algorithms/tensor/torch_library.hpp"
#include "device/cuda_device.hpp"
#include "envs/registry.hpp"
#include "parallel/host/topology.hpp"
#include "parallel/transport/process_group.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "parallel/transport/worker_died.hpp"
#include "runner/cli/commands.hpp"
#include "runner/cli/progress.hpp"
#include "runner/cli/run_summary.hpp"
#include "runner/cli/tensorboard_log.hpp"
#include "runner/config/memory_demand.hpp"
#include "runner/io/atomic_file.hpp"
#include "runner/io/checkpoint.hpp"
#include "runner/io/policy_file.hpp"
#include "runner/io/run_record.hpp"
#include "runner/launch/cell_assembly.hpp"
#include "runner/launch/interrupt.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/starting_parameters.hpp"
#include "runner/launch/traced_workers.hpp"
#include "runner/trainers/training_run.hpp"

namespace prl {
namespace {

void check_outputs(const TrainOptions& options) {
  if (!options.record.empty()) check_writable(options.record);
  if (!options.save_policy.empty()) check_writable(options.save_policy);
  if (!options.trace.empty()) check_writable(options.trace);
  const std::filesystem::path& checkpoint = options.base.checkpoint.file;
  if (!checkpoint.empty()) check_writable(checkpoint);
}

// Throws DeviceError where there is none.
void require_gpu() {
  if (const CudaDeviceAnswer answer = find_cuda_device(); !answer.device) {
    throw DeviceError(answer.reason + "; --gpu-kernels host runs the same code on the CPU");
  }
}

// Before workers start, so that its absence is told once and forked ones need not load it again.
void require_torch(const RunConfiguration& c) {
  torch_library();
  const bool learns = launched_rank() == 0 || c.agreement != Agreement::kNone;
  if (c.network.device == Device::kCuda && learns && !torch_has_gpu()) {
    throw DeviceError("--device cuda: LibTorch finds no GPU, or is a build without CUDA; omit it");
  }
}

// Checks that this process was started as the configuration wants it, and that the outputs can be written. Does not
// return where MPI ranks are wanted and no launcher has started them: then mpirun takes this process's place.
void start_where_it_runs(const RunConfiguration& c, const TrainOptions& options,
                         const std::vector<std::string>& arguments) {
  if (!c.spawn.place.empty()) return;  // Checked where its learner was started.
  check_launched_ranks(c.collect, c.workers, c.ranks());
  if (c.spawn.actors) require_recovering_mpi();
  if (c.spawn.actors && mpirun_ends_with_a_rank()) {
    throw UsageError(
        "--spawn-actors true, but this mpirun ends the run when an actor dies: start it with --enable-recovery");
  }
  if (c.needs_gpu()) require_gpu();
  if (c.network.image) require_torch(c);
  if (launched_rank() == 0) check_outputs(options);
  if (c.spawn.actors) return prepare_to_start_ranks();
  if (c.collect == CollectMode::kMpi && launched_ranks() == 0) {
    start_under_mpirun(c.ranks(), arguments, c.checkpoint.file);
  }
}

// What starts an actor of the run that `arguments` describe.
std::vector<std::string> actor_command(const std::vector<std::string>& arguments) {
  std::vector<std::string> words = {kActorCommand, SpawnSetting::place_word};
  words.insert(words.end(), arguments.begin(), arguments.end());
  return own_command(words);
}

// One that can't be written doesn't cost the other. Throws the first error once both were tried.
void write_outputs(const TrainOptions& options, const RunConfiguration& c, const TrainingResult& result,
                   const Json& record, const std::function<void()>& last_checkpoint) {
  std::exception_ptr failure;
  const auto attempt = [&failure](const std::filesystem::path& file, const auto& write) {
    try {
      if (!file.empty()) write();
    } catch (const std::exception&) {
      if (!failure) failure = std::current_exception();
    }
  };
  attempt(options.record, [&] { write_file_atomically(options.record, text_of(record)); });
  attempt(options.save_policy, [&] {
    // An untrained policy is not worth the file that it would replace.
    if (result.environment_failed && result.warmup_steps + result.environment_steps == 0) return;
    std::vector<float> parameters = result.parameters;
    parameters.resize(NetworkLayout(c.network).acting_count);
    save_policy(options.save_policy,
                {c.environment, c.network, parameters, !samples_actions(c), c.environment_options.keyword_arguments(),
                 c.environment_options.max_episode_steps});
  });
  attempt(c.checkpoint.file, last_checkpoint);
  if (failure) std::rethrow_exception(failure);
}

void announce(const TrainOptions& options, const RunConfiguration& c, const NetworkLayout& layout) {
  constexpr std::size_t kSlowToInitialise = 2'000'000;
  if (!c.checkpoint.resumed && c.initial_policy.empty() && layout.parameter_count > kSlowToInitialise) {
    fmt::print(stderr, "initialising {} parameters with orthogonal weights...\n", layout.parameter_count);
  }
  if (c.checkpoint.resumed && c.checkpoint.file.empty() && options.save_policy.empty()) {
    fmt::print(stderr, "prl: warning: the resumed run saves no policy: give --checkpoint or --save-policy\n");
  }
}

}  // namespace

int run_train(const TrainOptions& options, const std::vector<std::string>& arguments) {
  const double begin = monotonic_seconds();
  RunConfiguration configuration = going_on(configure(options));
  if (configuration.spawn.actors) configuration.spawn.command = actor_command(arguments);
  expect_memory(configuration);
  host_topology();  // once, before workers start and clocks run
  std::optional<Checkpoint> other;
  if (!configuration.checkpoint.learner_from.empty()) other.emplace(CheckpointUse::kLearnerFrom, configuration);
  if (!options.trace.empty() && configuration.spawn.actors)
    throw UsageError("--trace gathers its events from a fixed set of ranks: omit it, or --spawn-actors");
  start_where_it_runs(configuration, options, arguments);
  if (!options.trace.empty()) trace_into(options.trace, launched_ranks());
  check_initial_policy(configuration);
  const NetworkLayout layout(configuration.network);
  if (launched_rank() == 0 && options.progress != ProgressStyle::kNone) announce(options, configuration, layout);
  const EnvironmentEntry& environment = environment_of(configuration);
  TrainingResult result;
  const CheckpointWatch kept(configuration.checkpoint.file);
  const auto train = [&](RoundRunner& rounds) {
    for (const std::string& warning : configuration.warnings) fmt::print(stderr, "prl: warning: {}\n", warning);
    Progress progress(options.progress, configuration.rounds_to_run(), configuration.warmup_rounds,
                      rounds_done_before(configuration));
    const double start_up_seconds = monotonic_seconds() - begin;
    if (other) other->hand_over_learner(rounds);
    const long all_rounds = configuration.warmup_rounds + configuration.rounds_to_run();
    const CheckpointSetting& checkpoint = configuration.checkpoint;
    long rounds_done = rounds_done_before(configuration);
    std::optional<TensorBoardLog> board;
    if (!options.tensorboard.empty()) board.emplace(options.tensorboard, configuration);
    const auto after_round = [&](long done, const TrainingResult& so_far) {
      // Nobody needs the workers any more.
      if (done == all_rounds) heed_children_no_more();
      progress.show(done, so_far);
      if (board) board->after_round(so_far, rounds);
      rounds_done = done;
      if (!checkpoint.periodic_after(done)) return;
      rounds.pause();
      save_checkpoint(checkpoint.file, configuration, {done, so_far}, rounds);
    };
    result = run_training(configuration, layout, environment, rounds, stop_requested(), after_round,
                          reached_before(configuration));
    if (result.interrupted && stopped_by_a_child()) ProcessGroup::check_all();
    result.start_up_seconds = start_up_seconds;
    progress.finish();
    Json record = record_json(command_text(arguments), configuration, describe_machine(), result);
    if (result.updates == 0 && !result.interrupted) {
      const char* const warning = "the run made no update: give more --steps, or lower --learning-starts";
      record["warnings"].push_back(warning);
      std::fprintf(stderr, "prl: warning: %s\n", warning);
    }
    write_outputs(options, configuration, result, record, [&] {
      if (checkpoint.resumed && rounds_done == rounds_done_before(configuration)) {
        checkpoint.resumed->copy_to(checkpoint.file);
      } else if (!checkpoint.periodic_after(rounds_done) && (!result.environment_failed || rounds_done == all_rounds)) {
        save_checkpoint(checkpoint.file, configuration, {rounds_done, result}, rounds);
      }
    });
  };
  // Free-running workers are replaced by a process that starts them all.
  const bool forks_workers = configuration.collect == CollectMode::kProcesses;
  if (forks_workers && configuration.schedule != Schedule::kFreeRunning) stop_when_a_child_fails();
  bool learner = false;
  try {
    learner = run_cell(configuration, layout, environment, train);
  } catch (const WorkerDied& error) {
    throw WorkerDied(error.what() + kept.way_to_go_on());
  }
  if (!learner) return 0;
  if (tracing && configuration.collect != CollectMode::kMpi) write_trace();
  if (result.environment_failed) {
    const std::string cause = environment.failure();
    throw std::runtime_error(fmt::format("{} failed after {} of {} rounds: {}{}", configuration.environment,
                                         result.counted_rounds(), configuration.rounds_to_run(),
                                         cause.empty() ? "a worker has named the cause above" : cause,
                                         kept.way_to_go_on()));
  }
  if (options.progress != ProgressStyle::kNone) {
    print_summary(configuration, result);
    print_files(
        {options.record, options.save_policy, configuration.checkpoint.file, options.trace, options.tensorboard});
  }
  return result.interrupted ? kExitInterrupted : 0;
}

}  // namespace prl
