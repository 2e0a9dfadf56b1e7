#include "runner/config/mode_fields.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "runner/config/spelling.hpp"

namespace prl {
namespace {

// Each list of names is in the order of its enumeration.
using ChoiceNames = std::vector<std::string_view>;
constexpr auto kCollectNames = std::to_array({"serial", "threads", "processes", "mpi", "gpu"});
constexpr auto kKernelNames = std::to_array({"device", "host"});
constexpr auto kGpuLearnerNames = std::to_array({"auto", "in-place", "processor", "kernels"});
constexpr auto kDeviceNames = std::to_array({"cpu", "cuda"});
constexpr auto kInferenceNames = std::to_array({"workers", "learner"});
constexpr auto kAgreementNames = std::to_array({"none", "all-reduce", "hogwild", "server", "gossip"});
constexpr auto kServerTakesNames = std::to_array({"parameters", "gradients"});
constexpr auto kAllReduceNames =
    std::to_array({"direct", "ring", "halving-doubling", "library", "shared-memory", "one-barrier", "auto"});
constexpr auto kBroadcastNames = std::to_array({"ranks", "hosts"});
constexpr auto kAveragesNames = std::to_array({"shared", "per-worker"});
constexpr auto kScheduleNames = std::to_array({"lock-step", "pipelined", "free-running"});
constexpr auto kScheduleTerms = std::to_array({"sync", "pipelined", "async"});
constexpr auto kBalanceNames = std::to_array({"none", "speed"});
constexpr auto kOnMaxLagNames = std::to_array({"wait", "drop"});
constexpr auto kOrderNames = std::to_array({"arrival", "round-robin"});

template <typename Choice, typename Names>
ChoiceField choice_of(Choice& value, const Names& names) {
  return std::get<ChoiceField>(choice_field("", value, {names.begin(), names.end()}, "").value);
}

ModeField count_of(std::string_view name, int& value, std::string description, std::string_view misplaced = {}) {
  return {name, &value, std::move(description), misplaced, true};
}

// --schedule takes the names that records have, and the terms that --help shows.
ModeField schedule_field(Schedule& schedule) {
  ChoiceField choice = choice_of(schedule, kScheduleNames);
  choice.names.insert(choice.names.end(), {"sync", "async"});
  choice.choose = [&schedule](std::size_t index) {
    using enum Schedule;
    schedule = std::array{kLockStep, kPipelined, kFreeRunning, kLockStep, kFreeRunning}.at(index);
  };
  return {.name = "schedule",
          .value = choice,
          .description = "synchronous, one round ahead, or asynchronous [sync]",
          .shown_choices = "sync|pipelined|async"};
}

}  // namespace

std::vector<ModeField> mode_fields_of(RunConfiguration& c) {
  std::vector<ModeField> fields = {
      {"collect", choice_of(c.collect, kCollectNames), "where environments are stepped [serial]"},
      {"gpu_kernels", choice_of(c.gpu_kernels, kKernelNames),
       "where the kernels of --collect gpu or --device cuda run; host emulates them on the CPU [device]",
       "--gpu-kernels says where the kernels of --collect gpu run, or those of --device cuda: give one of these too"},
      {.name = "gpu_learner",
       .value = choice_of(c.gpu_learner, kGpuLearnerNames),
       .description = "learner of --collect gpu: LibTorch on the device without a copy (in-place), the CPU "
                      "(processor), or PPO in our own kernels; none has run on a device yet; auto chooses by the "
                      "size of an update, and says why [auto]",
       .misplaced = "--gpu-learner chooses the learner of --collect gpu: give both or none",
       .recorded = false},
      {"device", choice_of(c.device, kDeviceNames),
       "where the network learns and does central inference; cuda:N chooses a GPU, also for --collect gpu; cuda has "
       "not run on a device yet [cpu]"},
      count_of("workers", c.workers, "threads, processes or MPI ranks; auto adapts the threads while it runs"),
      {"inference", choice_of(c.inference, kInferenceNames),
       "where the policy runs: in the rollout workers, or batched at the learner [workers]"},
      {"agreement", choice_of(c.agreement, kAgreementNames),
       "how learners synchronise; none is one central learner [none]"},
      count_of(
          "agree_every", c.agree_every, "local rounds between parameter synchronisations, with server or gossip",
          "--agree-every {} is for learners that synchronise parameters: give --agreement server or gossip with it"),
      {"server_takes", choice_of(c.server_takes, kServerTakesNames),
       "what workers push to an asynchronous parameter server [parameters]",
       "--server-takes gradients is for --agreement server --schedule async; for synchronous gradients give "
       "--agreement all-reduce"},
      {"all_reduce", choice_of(c.all_reduce, kAllReduceNames),
       "all-reduce algorithm of MPI ranks; shared-memory and one-barrier need one host; auto chooses by the hosts and "
       "the network's size; processes take those three too [direct]",
       "--all-reduce {} does not suit this mode: give --collect mpi --agreement all-reduce with it; shared-memory, "
       "one-barrier and auto also suit --collect processes --agreement all-reduce"},
      {"broadcast", choice_of(c.broadcast, kBroadcastNames),
       "send weights to every MPI rank, or once to each host [ranks]",
       "--broadcast hosts is for MPI ranks that all act with the same weights of a central learner: give --collect mpi "
       "with it, and omit --agreement, --inference and --schedule async"},
      {"codec", &c.codec,
       "gradient compression: none, fp16, bf16, int8, top-k:F, random-k:F (F a fraction) or power-sgd:R (R a rank)",
       "--codec {} is only for all-reduce in processes or MPI ranks: give --collect processes or mpi and --agreement "
       "all-reduce with it"},
      {"averages", choice_of(c.averages, kAveragesNames), "optimiser state of --agreement hogwild [shared]",
       "--averages is for --agreement hogwild: omit it"},
      schedule_field(c.schedule),
      {"order", choice_of(c.order, kOrderNames),
       "order in which asynchronous workers exchange; round-robin repeats bitwise, at the slowest worker's pace "
       "[arrival]",
       "--order {} is for asynchronous workers: give --schedule async with it, or omit it"},
      count_of("queue_depth", c.queue_depth, "rollouts that an asynchronous worker may queue",
               "--queue-depth is for --schedule async with --agreement none: omit it"),
      {"max_lag", &c.max_lag,
       "bound on the policy lag of asynchronous workers, in policy versions; each rollout makes one version [no bound]",
       "--max-lag {} bounds the age of the rollouts that asynchronous workers queue for a central learner, and this "
       "mode has no such queue: give --schedule async with it, and omit --agreement"},
      {"on_max_lag", choice_of(c.on_max_lag, kOnMaxLagNames),
       "keep --max-lag by waiting for slow asynchronous workers, or by dropping their stale rollouts [wait]"},
      {"spawn_actors", &c.spawn.actors,
       "start asynchronous MPI actors as jobs of their own, so that one that dies is replaced; they use TCP",
       "--spawn-actors is for MPI ranks that are asynchronous rollout workers: give --collect mpi --schedule async "
       "with it, and no --agreement"},
      {"lag", &c.lag, "fixed policy lag in rounds, in a synchronous run",
       "--lag {} is for a synchronous central learner: omit --schedule and --agreement"},
      {"publish_weights", &c.publish_weights, "false: rollout workers never get new weights",
       "--publish-weights false is for rollout workers that run the policy of a central learner: omit --agreement and "
       "--inference"},
      count_of("threads_per_worker", c.threads_per_worker, "threads in each worker process or MPI rank"),
      count_of("learner_threads", c.learner_threads,
               "threads of the central learner; with --shards 1, they give the serial result"),
      {"grain", &c.grain, "work stealing: environments that a thread takes at a time; 0 for none",
       "--grain divides the environments among synchronous threads: give --collect threads with it, and no "
       "--schedule async"},
      {"balance", choice_of(c.balance, kBalanceNames),
       "move environments to faster workers between rounds; results are unchanged [none]",
       "--balance moves environments between the rollout workers of a synchronous central learner: give --collect "
       "threads, processes or mpi with it, and omit --inference, --schedule and --agreement"},
      {"cut_stragglers", &c.cut_stragglers,
       "pre-empt slow workers once this share of workers has finished (DD-PPO: 0.6); each takes at least a quarter of "
       "its steps",
       "--cut-stragglers is for synchronous workers that run the policy and fill one batch: give --collect threads, "
       "processes or mpi, give --agreement none or all-reduce, and omit --inference and --schedule"}};
  std::ranges::move(server_and_gossip_fields(c.graph, c.server_shards, c.merge_rate, c.refresh_after_merge),
                    std::back_inserter(fields));
  return fields;
}

std::vector<ModeField> server_and_gossip_fields(GossipTopology& graph, int& server_shards,
                                                std::optional<double>& merge_rate, bool& refresh_after_merge) {
  constexpr std::string_view kWithoutMerges =
      "--merge-rate and --refresh-after-merge are for an asynchronous parameter server: give --agreement server "
      "--schedule async with them, and omit --server-takes";
  ChoiceNames graphs;
  for (const GossipTopology known : kGossipTopologies) graphs.push_back(name_of(known));
  return {{"graph", choice_of(graph, graphs), graph_description(),
           "--graph {} is the topology of gossip: give --agreement gossip with it"},
          count_of("server_shards", server_shards,
                   "shards of a parameter server: workers if synchronous, extra MPI ranks if asynchronous",
                   "--server-shards {} is for a parameter server: give --agreement server with it; an asynchronous "
                   "server has only one shard without --collect mpi"),
          {"merge_rate", &merge_rate,
           "weight of a worker's parameters in an asynchronous server's update [1 / workers]", kWithoutMerges},
          {"refresh_after_merge", &refresh_after_merge, "whether the worker then takes the server's parameters",
           kWithoutMerges}};
}

std::string graph_description() {
  ChoiceNames directed;
  for (const GossipTopology graph : kGossipTopologies) {
    if (!is_symmetric(graph)) directed.push_back(name_of(graph));
  }
  return fmt::format(
      "topology of --agreement gossip; the directed ones ({}) use push-sum and are synchronous only [ring]",
      fmt::join(directed, ", "));
}

std::string ModeField::text() const {
  if (const auto* count = std::get_if<int*>(&value)) return std::to_string(**count);
  if (const auto* truth = std::get_if<bool*>(&value)) return fmt::format("{}", **truth);
  if (const auto* codec = std::get_if<CodecSetting*>(&value)) return to_string(**codec);
  if (const auto* choice = std::get_if<ChoiceField>(&value)) return std::string(choice->names.at(choice->index()));
  if (const auto* bound = std::get_if<std::optional<int>*>(&value)) {
    const std::optional<int>& count = **bound;
    return count ? std::to_string(*count) : "";
  }
  const std::optional<double>& number = *std::get<std::optional<double>*>(value);
  return number ? fmt::format("{}", *number) : "";
}

FieldErrors counts_below_one(RunConfiguration c) {
  FieldErrors errors;
  for (const ModeField& field : mode_fields_of(c)) {
    if (!field.positive || *std::get<int*>(field.value) >= 1) continue;
    errors[field.name] =
        fmt::format("{} is {}: give a whole number of at least 1", option_name(field.name), field.text());
  }
  return errors;
}

FieldErrors misplaced_options(RunConfiguration c) {
  const ModeDescriptor mode = mode_of(c);
  RunConfiguration usual;
  const std::vector<ModeField> defaults = mode_fields_of(usual);
  const std::vector<ModeField> fields = mode_fields_of(c);
  FieldErrors errors;
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const ModeField& field = fields[i];
    if (field.misplaced.empty() || mode.takes(field.name) || field.text() == defaults[i].text()) continue;
    errors[field.name] = fmt::format(fmt::runtime(field.misplaced), field.text());
  }
  return errors;
}

void refuse_fields(const FieldErrors& errors, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (errors.contains(name)) throw UsageError(errors.at(name));
  }
  if (names.size() == 0 && !errors.empty()) throw UsageError(errors.begin()->second);
}

std::vector<ParallelMode> all_parallel_modes() {
  std::vector<ParallelMode> modes;
  for (const CollectMode collect : kCollectModes) {
    for (std::size_t inference = 0; inference < kInferenceNames.size(); ++inference) {
      for (std::size_t agreement = 0; agreement < kAgreementNames.size(); ++agreement) {
        for (std::size_t schedule = 0; schedule < kScheduleNames.size(); ++schedule) {
          modes.push_back({collect, static_cast<InferencePlace>(inference), static_cast<Agreement>(agreement),
                           static_cast<Schedule>(schedule)});
        }
      }
    }
  }
  return modes;
}

std::string name_of(CollectMode mode) { return kCollectNames.at(static_cast<std::size_t>(mode)); }
std::string name_of(GpuKernels kernels) { return kKernelNames.at(static_cast<std::size_t>(kernels)); }
std::string name_of(InferencePlace place) { return kInferenceNames.at(static_cast<std::size_t>(place)); }
std::string name_of(Agreement agreement) { return kAgreementNames.at(static_cast<std::size_t>(agreement)); }
std::string name_of(AllReduce all_reduce) { return kAllReduceNames.at(static_cast<std::size_t>(all_reduce)); }
std::string name_of(Broadcast broadcast) { return kBroadcastNames.at(static_cast<std::size_t>(broadcast)); }
std::string name_of(ServerTakes takes) { return kServerTakesNames.at(static_cast<std::size_t>(takes)); }
std::string name_of(Schedule schedule) { return kScheduleNames.at(static_cast<std::size_t>(schedule)); }
std::string term_of(Schedule schedule) { return kScheduleTerms.at(static_cast<std::size_t>(schedule)); }
std::string name_of(AverageSharing averages) { return kAveragesNames.at(static_cast<std::size_t>(averages)); }
std::string name_of(Balance balance) { return kBalanceNames.at(static_cast<std::size_t>(balance)); }

}  // namespace prl
