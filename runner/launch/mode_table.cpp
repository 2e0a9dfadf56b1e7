// The table of the parallel modes of networks. A function for each mode fills in its descriptor: why it cannot run, which
// options it takes, its ranks and threads, what a checkpoint loses, and its factories.
//
// This file is hardly optimised, so code that runs in rounds must not be instantiated here.
#include <fmt/format.h>

#include <cmath>
#include <limits>

#include "algorithms/descriptor.hpp"
#include "core/policies/network_module.hpp"
#include "device/rollouts/rollout_network.hpp"
#include "parallel/agree/thread_update.hpp"
#include "runner/config/cell_matrix.hpp"
#include "runner/config/learner_choice.hpp"
#include "runner/config/sync_methods.hpp"
#include "runner/config/update_threads.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/trainers/factories.hpp"

namespace prl {
namespace {

constexpr std::string_view kNeedsSeveralWorkers =
    "synchronisation needs several workers; use threads, processes or mpi";
constexpr std::string_view kLearnersRunPolicy =
    "data-parallel learners run the policy themselves; use --inference workers";
constexpr std::string_view kPipelineNeedsWorkers =
    "a pipeline needs rollout workers beside the learner; use threads, processes or mpi";
constexpr std::string_view kPipelineNeedsCentralLearner = "a pipeline needs a central learner; use --agreement none";

// The first reason that applies is the one that the user sees.
void refuse_if(bool applies, std::string_view reason, ModeDescriptor& mode) {
  if (applies && mode.why_not.empty()) mode.why_not = reason;
}

// `prl list` knows no hyperparameters, so an algorithm is judged by its default ones.
void refuse_algorithm(const RunConfiguration& c, std::string_view Capabilities::*why_not, std::string_view remedy,
                      ModeDescriptor& mode) {
  if (!mode.why_not.empty()) return;
  const std::string_view reason = descriptor_of(default_setting(c.algorithm())).capabilities.*why_not;
  if (!reason.empty()) mode.why_not = fmt::format("{}; use {}", reason, remedy);
}

void take(std::initializer_list<std::string_view> options, ModeDescriptor& mode) {
  mode.options.insert(mode.options.end(), options);
}

// The counts may not have been validated yet.
int ranks_beside_workers(const RunConfiguration& c, long further_ranks) {
  return static_cast<int>(std::clamp<long>(c.workers + further_ranks, 0, std::numeric_limits<int>::max()));
}

void require_equal_parts(const RunConfiguration& c) {
  require(c.environments % c.workers == 0,
          fmt::format("--agreement {} needs the same number of environments in every worker, and {} does not divide "
                      "{}: give a multiple of the workers as --envs",
                      name_of(c.agreement), c.workers, c.environments));
}

// The part of a descriptor that follows from --collect, --inference and --schedule, whatever the mode.
void describe_workers(const RunConfiguration& c, ModeDescriptor& mode) {
  const bool threads = c.collect == CollectMode::kThreads;
  mode.forks_workers = c.collect == CollectMode::kProcesses;
  mode.uses_mpi = c.collect == CollectMode::kMpi;
  mode.collects_on_gpu = c.collect == CollectMode::kGpu;
  mode.one_worker = c.collect == CollectMode::kSerial || mode.collects_on_gpu;
  mode.ranks = c.workers;
  mode.learner_threads = mode.default_shards = c.learner_threads;
  mode.added_threads = c.learner_threads - 1L;
  if (threads) mode.added_threads += c.workers - 1L;
  mode.central_inference = c.inference == InferencePlace::kLearner;
  mode.asynchronous = mode.loses_episodes = c.free_running();
  if (mode.asynchronous) {
    mode.batches_per_round = c.workers;
    mode.defining_options = {"schedule", "workers"};
    take({"order", "min_share"}, mode);
  }
  if (threads && !mode.asynchronous) take({"grain"}, mode);
  if (mode.collects_on_gpu || c.device == Device::kCuda) take({"gpu_kernels"}, mode);
  if (mode.collects_on_gpu) {
    refuse_if(mode.central_inference,
              "the kernel steps the environments with the policy inside; use --inference workers", mode);
    refuse_if(c.agreement != Agreement::kNone, "--collect gpu has one learner; use --agreement none", mode);
    refuse_if(mode.asynchronous,
              "one kernel launch collects a whole round of all environments; use --schedule sync or pipelined", mode);
  }
  refuse_if(mode.central_inference && !mode.forks_workers && !mode.uses_mpi,
            "central inference needs workers in other processes; use processes or mpi", mode);
}

// A central learner.

void check_learner_threads(const RunConfiguration& c) {
  if (can_share_whole_passes(c, c.learner_threads)) return;
  const std::string_view obstacle = why_passes_are_whole(c);
  if (obstacle.empty() && c.learner_threads >= c.shards) return;
  const int networks = gradient_parts_of(c.rule, c.network);
  require(c.shards > 1, fmt::format("{}, so --shards 1 allows at most --learner-threads {} for this network; otherwise "
                                    "omit --shards, which divides each minibatch and changes the rounding",
                                    obstacle, networks));
  throw UsageError(fmt::format("{} learner threads cannot share {} shards evenly: give a multiple of {} as --shards",
                               c.learner_threads, c.shards, threads_of_a_part(c.learner_threads, networks)));
}

void check_gpu_kernels(const RunConfiguration& c) {
  require(!costs_something(c), "--collect gpu cannot add a cost to steps: omit --step-cost and --reset-cost");
  if (c.gpu_learner == GpuLearnerKind::kLibTorch) {
    const std::string reason = why_not_resident(c);
    require(reason.empty(), "--gpu-learner libtorch: " + reason + ", or give --gpu-learner processor");
  }
  if (c.gpu_learner == GpuLearnerKind::kKernels) {
    const std::string reason = why_not_in_kernels(c);
    require(reason.empty(), "--gpu-learner kernels: " + reason + ", or give --gpu-learner processor");
  }
  if (!c.network.value_hidden.empty()) {
    const std::string reason =
        c.gpu_learner == GpuLearnerKind::kProcessor ? "omit --gpu-learner processor" : why_not_resident(c);
    require(reason.empty(), "--collect gpu leaves the values of --value-hidden to the learner on the GPU (" + reason +
                                "), or give --value-hidden none");
  }
  as_usage_error([&] { rollout_network(NetworkLayout{c.network}); });
}

void describe_gpu(const RunConfiguration& c, ModeDescriptor& mode) {
  const RuleSetting rule = default_setting(c.algorithm());
  refuse_algorithm(c, &Capabilities::why_not_gpu_rollouts, "--collect threads", mode);
  refuse_if(needs_of(rule).episodes > 0,
            "the kernel takes a fixed number of steps, not whole episodes; use --collect threads", mode);
  refuse_if(
      exploration_of(rule, 1).kind != Exploration::kSampled,
      "the kernel samples actions from a distribution, and this algorithm acts by action values; use --collect threads",
      mode);
  take({"gpu_learner"}, mode);
  mode.check_kernels = check_gpu_kernels;
  mode.needs_gpu = c.gpu_kernels == GpuKernels::kDevice;
  const bool stays_on_cpu = c.gpu_learner == GpuLearnerKind::kAuto && !mode.needs_gpu && c.network.value_hidden.empty();
  mode.exact = c.gpu_learner == GpuLearnerKind::kProcessor || stays_on_cpu;
  mode.run = learn_from_gpu;
}

// The learner takes whole rounds, whether it waits for them or works one round behind.
void describe_whole_rounds(const RunConfiguration& c, ModeDescriptor& mode) {
  mode.check_division = check_learner_threads;
  mode.central_learner = true;
  mode.exact = !c.cut_stragglers;
  if (mode.central_inference) {
    mode.run = infer_for_processes;
    mode.run_as_rank = infer_for_ranks;
    return;
  }
  take({"publish_weights"}, mode);
  if (mode.uses_mpi) take({"broadcast"}, mode);
  mode.run = mode.forks_workers ? learn_from_processes : learn_from_threads;
  mode.run_as_rank = learn_from_ranks;
  if (mode.one_worker) mode.run = learn_serially;
  if (mode.collects_on_gpu) describe_gpu(c, mode);
}

void describe_synchronous(const RunConfiguration& c, ModeDescriptor& mode) {
  describe_whole_rounds(c, mode);
  take({"lag", "learner_from"}, mode);
  if (!mode.one_worker && !mode.central_inference) take({"balance", "cut_stragglers"}, mode);
  mode.lag = c.lag;
  mode.learner_outlives_workers = true;
}

void describe_pipelined(const RunConfiguration& c, ModeDescriptor& mode) {
  refuse_if(c.collect == CollectMode::kSerial, kPipelineNeedsWorkers, mode);
  describe_whole_rounds(c, mode);
  mode.lag = 1;
  mode.learner_beside_workers = true;
  ++mode.added_threads;  // this thread collects the next round
}

void describe_asynchronous(const RunConfiguration& c, ModeDescriptor& mode) {
  refuse_if(mode.one_worker,
            "an asynchronous schedule needs rollout workers beside the learner; use threads, processes or mpi", mode);
  refuse_if(mode.central_inference, "central inference is synchronous; use --inference workers", mode);
  take({"publish_weights", "queue_depth", "max_lag"}, mode);
  if (mode.uses_mpi) take({"spawn_actors"}, mode);
  if (!descriptor_of(c.rule).capabilities.takes_single_rollouts) mode.batches_per_round = 1;
  mode.check_division = check_learner_threads;
  mode.ranks = c.spawn.actors ? 1 : ranks_beside_workers(c, 1);
  mode.first_acting_rank = 1;
  // With threads the added one is worker 0, and with MPI it is the learner's progress thread.
  if (!mode.forks_workers) ++mode.added_threads;
  mode.central_learner = mode.learner_beside_workers = true;
  mode.run = learn_beside_actors;
  mode.run_as_rank = learn_beside_actor_ranks;
}

// Data-parallel learners that sum their gradients.

void check_shard_of_each_worker(const RunConfiguration& c) {
  require_equal_parts(c);
  require(c.shards == c.workers,
          fmt::format("--agreement all-reduce has one shard a worker: {} shards for {} workers; omit --shards",
                      c.shards, c.workers));
}

void describe_all_reduce(const RunConfiguration& c, ModeDescriptor& mode) {
  refuse_if(mode.one_worker, kNeedsSeveralWorkers, mode);
  refuse_if(mode.central_inference, kLearnersRunPolicy, mode);
  refuse_if(c.pipelined(), kPipelineNeedsCentralLearner, mode);
  refuse_if(mode.asynchronous, "all-reduce is synchronous; use --agreement none or hogwild", mode);
  take({"cut_stragglers"}, mode);
  const bool suits_processes = c.all_reduce == AllReduce::kSharedMemory || c.all_reduce == AllReduce::kOneBarrier ||
                               c.all_reduce == AllReduce::kAuto;
  if (mode.uses_mpi || (mode.forks_workers && suits_processes)) take({"all_reduce"}, mode);
  mode.check_division = check_shard_of_each_worker;
  mode.default_shards = c.workers;
  const bool in_rank_order = c.all_reduce == AllReduce::kDirect || suits_processes;
  if (!in_rank_order) mode.defining_options = {"all_reduce"};
  if (c.codec.compresses()) mode.defining_options = {"codec"};
  mode.exact = mode.defining_options.empty() && !c.cut_stragglers;
  if (c.collect == CollectMode::kThreads) {
    // Threads that sum their gradients are one learner with a thread and a shard for each worker.
    if (c.schedule == Schedule::kLockStep) take({"learner_from"}, mode);
    mode.learner_threads = c.workers;
    mode.run = learn_from_threads;
  } else {
    take({"codec"}, mode);
    mode.run = all_reduce_in_processes;
    mode.run_as_rank = all_reduce_as_rank;
  }
}

// Replicas: every worker learns by itself, and they synchronise their parameters.

void check_learner_in_each_worker(const RunConfiguration& c) {
  require_equal_parts(c);
  require(c.shards == 1 && c.learner_threads == 1,
          fmt::format("--agreement {} has a learner in each worker: omit --shards and --learner-threads",
                      name_of(c.agreement)));
}

void check_synchronous_server(const RunConfiguration& c) {
  require(
      c.server_shards <= c.workers,
      fmt::format("--server-shards {} needs a worker for each shard, and --workers is {}: give at most as many shards",
                  c.server_shards, c.workers));
  require(c.server_shards == 1 || !c.codec.compresses(),
          "with --codec, every worker sums a part of the changes: omit --server-shards");
  require(c.syncs_per_round == 1 || c.agree_every == 1,
          "--syncs-per-round synchronises within a round, and --agree-every skips rounds: omit one of them");
  const auto rate = static_cast<float>(c.outer_rate);
  require(rate > 0.0F && std::isfinite(rate),
          fmt::format("--outer-rate is {}: give a number above 0, such as 0.7", c.outer_rate));
  require(c.outer_momentum >= 0.0 && static_cast<float>(c.outer_momentum) < 1.0F,
          fmt::format("--outer-momentum is {}: give a number of at least 0 and below 1", c.outer_momentum));
}

// An option at its default defines nothing, so that checkpoints of plain averaging need not name it.
void describe_synchronous_server(const RunConfiguration& c, ModeDescriptor& mode) {
  if (c.syncs_per_round != 1) mode.defining_options.emplace_back("syncs_per_round");
  if (c.outer_rate != 1.0) mode.defining_options.emplace_back("outer_rate");
  if (c.outer_momentum != 0.0) mode.defining_options.emplace_back("outer_momentum");
  if (c.codec.compresses()) mode.defining_options.emplace_back("codec");
  mode.check_options = check_synchronous_server;
}

void describe_replicas(const RunConfiguration& c, ModeDescriptor& mode) {
  refuse_if(c.pipelined(), mode.one_worker ? kPipelineNeedsWorkers : kPipelineNeedsCentralLearner, mode);
  refuse_if(mode.one_worker, kNeedsSeveralWorkers, mode);
  refuse_if(mode.central_inference, kLearnersRunPolicy, mode);
  refuse_algorithm(c, &Capabilities::why_not_averaged, "--agreement none or all-reduce", mode);
  take({"agree_every"}, mode);
  mode.check_division = check_learner_in_each_worker;
  const SyncMethod& method = *sync_method_of(c.agreement);
  std::ranges::copy(method.defining_options, std::back_inserter(mode.options));
  mode.evaluates_average = method.evaluates_average;
  mode.local_parameters = true;
  mode.replicas = mode.batches_per_round = c.workers;
  if (mode.asynchronous) {
    mode.optimisers_lost = c.workers;
    mode.run = learn_asynchronously;
    mode.run_as_rank = learn_asynchronously_as_rank;
  } else {
    mode.defining_options = {"workers", "agree_every"};
    std::ranges::copy(method.defining_options, std::back_inserter(mode.defining_options));
    mode.run = synchronise_replicas;
    mode.run_as_rank = synchronise_replicas_as_rank;
  }
}

// Every method of the table runs synchronously. An asynchronous one needs a worker loop and a row of its own.
void describe_synchronous_replicas(const RunConfiguration& c, ModeDescriptor& mode) {
  describe_replicas(c, mode);
  refuse_if(mode.asynchronous, "this synchronisation method is synchronous; use --schedule sync", mode);
  std::ranges::copy(sync_method_of(c.agreement)->other_options, std::back_inserter(mode.options));
  if (c.agreement == Agreement::kServer) describe_synchronous_server(c, mode);
}

void check_server_of_gradients(const RunConfiguration& c) {
  if (c.server_takes != ServerTakes::kGradients) return;
  require(c.agree_every == 1,
          "--agree-every is for learners that synchronise parameters: omit it or --server-takes gradients");
  const std::string_view reason = descriptor_of(c.rule).capabilities.why_not_shared_parameters;
  require(reason.empty(), fmt::format("--server-takes gradients with {}: {}; omit it", c.algorithm(), reason));
}

void describe_asynchronous_server(const RunConfiguration& c, ModeDescriptor& mode) {
  describe_replicas(c, mode);
  if (mode.uses_mpi) take({"server_shards"}, mode);
  take({"server_takes"}, mode);
  mode.check_options = check_server_of_gradients;
  if (mode.uses_mpi) mode.serving_ranks = c.server_shards;
  mode.ranks = ranks_beside_workers(c, mode.serving_ranks);
  mode.defining_options.emplace_back("server_takes");
  if (c.server_takes == ServerTakes::kParameters) {
    take({"merge_rate", "refresh_after_merge"}, mode);
  } else {
    // The server has the optimiser, which worker 0 can save only from shared memory.
    mode.local_parameters = false;
    mode.optimisers_lost = mode.serving_ranks;
    if (mode.uses_mpi) mode.defining_options.emplace_back("collect");
  }
}

void describe_asynchronous_gossip(const RunConfiguration& c, ModeDescriptor& mode) {
  describe_replicas(c, mode);
  refuse_if(mode.uses_mpi && c.in_rotation(),
            "under MPI, --order round-robin needs a learner or a server that receives from one rank after the other, "
            "and gossip has neither; use threads or processes, or --order arrival",
            mode);
  if (mode.uses_mpi) std::erase(mode.options, "order");
  // Beside each asynchronous worker, a thread answers its neighbours.
  mode.concurrent_mpi_calls = true;
}

// Hogwild: every worker applies its gradients to shared parameters, without locks.

void check_gradient_of_each_worker(const RunConfiguration& c) {
  require(c.shards == 1 && c.learner_threads == 1,
          "--agreement hogwild applies each worker's gradient by itself: omit --shards and --learner-threads");
}

void describe_hogwild(const RunConfiguration& c, ModeDescriptor& mode) {
  refuse_if(mode.one_worker, "Hogwild needs several workers; use threads or processes", mode);
  refuse_if(mode.uses_mpi, "Hogwild needs shared memory; use threads or processes", mode);
  refuse_if(mode.central_inference, kLearnersRunPolicy, mode);
  refuse_if(!mode.asynchronous, "Hogwild is asynchronous; use --schedule async", mode);
  refuse_algorithm(c, &Capabilities::why_not_shared_parameters, "--agreement none", mode);
  take({"averages"}, mode);
  mode.check_division = check_gradient_of_each_worker;
  mode.defining_options.emplace_back("averages");
  mode.run = learn_asynchronously;
}

struct ModeRow {
  std::string_view name;
  ParallelMode choices;  // a row holds for every --collect
  void (*describe)(const RunConfiguration&, ModeDescriptor&);
};

constexpr Schedule kAsync = Schedule::kFreeRunning;
constexpr ModeRow kModeRows[] = {
    {"central learner", {}, describe_synchronous},
    {"central inference", {.inference = InferencePlace::kLearner}, describe_synchronous},
    {"pipelined", {.schedule = Schedule::kPipelined}, describe_pipelined},
    {"async", {.schedule = kAsync}, describe_asynchronous},
    {"all-reduce", {.agreement = Agreement::kAllReduce}, describe_all_reduce},
    {"server, async", {.agreement = Agreement::kServer, .schedule = kAsync}, describe_asynchronous_server},
    {"gossip, async", {.agreement = Agreement::kGossip, .schedule = kAsync}, describe_asynchronous_gossip},
    {"hogwild, async", {.agreement = Agreement::kHogwild, .schedule = kAsync}, describe_hogwild}};

// The rows above, and for each synchronisation method a synchronous one before its others.
std::vector<ModeRow> all_rows() {
  std::vector<ModeRow> rows(std::begin(kModeRows), std::end(kModeRows));
  const std::vector<std::string_view> names = agreement_names();
  for (std::size_t value = 0; value < names.size(); ++value) {
    const auto agreement = static_cast<Agreement>(value);
    if (sync_method_of(agreement) == nullptr) continue;
    const auto place = std::ranges::find(rows, agreement, [](const ModeRow& row) { return row.choices.agreement; });
    rows.insert(place, {names[value], {.agreement = agreement}, describe_synchronous_replicas});
  }
  return rows;
}

const std::vector<ModeRow>& mode_rows() {
  static const std::vector<ModeRow> rows = all_rows();
  return rows;
}

// A combination without a row of its own gets the first row of its --agreement, which then refuses it.
const ModeRow& row_of(const RunConfiguration& c) {
  const ModeRow* found = nullptr;
  for (const ModeRow& row : mode_rows()) {
    if (row.choices.agreement != c.agreement) continue;
    const bool inference_fits =
        row.choices.inference == c.inference || row.choices.inference == InferencePlace::kWorkers;
    if (found == nullptr || (row.choices.schedule == c.schedule && inference_fits)) found = &row;
  }
  if (found == nullptr) throw std::logic_error("the table of modes has no row for --agreement " + name_of(c.agreement));
  return *found;
}

}  // namespace

ModeDescriptor mode_of(const RunConfiguration& c) {
  const ModeRow& row = row_of(c);
  ModeDescriptor mode;
  mode.name = row.name;
  describe_workers(c, mode);
  row.describe(c, mode);
  if (c.network.module != nullptr && !c.network.module->exact()) mode.exact = false;
  if (c.network.device != Device::kCpu) mode.exact = false;
  if (c.episodes_per_round() > 0) {
    refuse_if(mode.central_inference, "central inference does not collect whole episodes; use --inference workers",
              mode);
    refuse_if(mode.asynchronous, "an update takes all episodes of a round, played by one policy; use --schedule sync",
              mode);
  }
  return mode;
}

std::vector<ParallelMode> listed_modes() {
  std::vector<ParallelMode> modes;
  for (const ModeRow& row : mode_rows()) modes.push_back(row.choices);
  return modes;
}

}  // namespace prl
