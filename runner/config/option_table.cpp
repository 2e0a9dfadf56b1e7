// The table of the options of `prl train`. To add an option, add a row:
//
//   options.add("--elastic-pull", without_member("X"), "pull towards the average").by_default("0.5").defining();
//
// The command line, --config and --help-all then have it, and option_value<double>(configuration, "--elastic-pull")
// reads it. Records and checkpoints hold it where it is not the default. option.hpp has what a row can say.
#include "runner/config/option_table.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/network_setting.hpp"
#include "envs/runtime/simulator_entry.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/sb3_keywords.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/sync_methods.hpp"
#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

constexpr std::string_view kRunGroup = "Run";
constexpr std::string_view kModeGroup = "Parallel mode";
constexpr std::string_view kOutputGroup = "Evaluation and output";

constexpr std::uint64_t kMostTrainingWorkers = 16'384;
constexpr std::uint64_t kMostThreads = 4096;
constexpr std::uint64_t kMostTableWorkers = 1024;
constexpr std::uint64_t kMostTransitions = 100'000'000;

// Values that have a syntax of their own.

template <typename Value>
OptionValue parsed_by(Value (*parse)(std::string_view), Value& member, std::string type) {
  const auto set = [parse, &member](const std::string& option, const std::string& text) {
    member = parse_option(option, text, parse);
  };
  return {std::move(type), to_string(member), set};
}

OptionValue word_of(std::string& member, const std::vector<std::string_view>& words) {
  const auto index = [&member, words] {
    const auto found = std::ranges::find(words, member);
    return static_cast<std::size_t>(found == words.end() ? 0 : found - words.begin());
  };
  return value_of(ChoiceField{words, index, [&member, words](std::size_t chosen) { member = words[chosen]; }});
}

OptionValue keywords_of(const char* option, std::vector<std::string>& member) {
  const auto add = [&member](const std::string&, const std::string& text) { member.push_back(text); };
  return {"KEY=VALUE", sorted_keywords(option, member), add};
}

OptionValue keys_of(std::vector<std::string>& member) {
  const auto set = [&member](const std::string&, const std::string& text) {
    std::istringstream parts(text);
    for (std::string key; std::getline(parts >> std::ws, key, ',');) {
      key.erase(key.find_last_not_of(' ') + 1);
      if (!key.empty()) member.push_back(key);
    }
  };
  return {"KEYS", fmt::format("{}", fmt::join(member, ",")), set};
}

OptionValue target_of(std::optional<double>& member) {
  OptionValue value = value_of(member);
  value.type = "X|none";
  value.set = [&member](const std::string& option, const std::string& text) {
    if (text != "none") member = parsed_value<double>(option, text);
  };
  return value;
}

// The word auto counts as one worker until the run is known, so that all defaults are the serial run's.
OptionValue workers_of(RunConfiguration& c) {
  const auto set = [&c](const std::string& option, const std::string& text) {
    c.auto_workers = text == "auto";
    c.workers = c.auto_workers ? 1 : parsed_value<int>(option, text);
  };
  return {"N|auto", c.workers, set};
}

OptionValue device_of(RunConfiguration& c) {
  OptionValue value = choice_of(c.device, {"cpu", "cuda"});
  value.set = [&c, choose = value.set](const std::string& option, const std::string& text) {
    constexpr std::string_view kPrefix = "cuda:";
    require(text != "gpu", "--device: a GPU is named cuda, or with its number, like cuda:1");
    if (!text.starts_with(kPrefix)) return choose(option, text);
    const std::vector<int> numbers = whole_numbers_in(text.substr(kPrefix.size()));
    require(numbers.size() == 1 && numbers.front() >= 0,
            fmt::format("--device: '{}' names no GPU: give cuda, or its number from 0, like cuda:1", text));
    c.gpu_number = numbers.front();
    c.device = Device::kCuda;
  };
  return value;
}

OptionValue slow_worker_of(RunConfiguration& c) {
  const auto set = [&c](const std::string&, const std::string& text) {
    constexpr double kMostSlowness = 1000.0;
    const char* const end = text.data() + text.size();
    const auto [colon, error] = std::from_chars(text.data(), end, c.slow_worker);
    if (error == std::errc{} && c.slow_worker >= 0 && colon != end && *colon == ':') {
      const auto [last, factor_error] = std::from_chars(colon + 1, end, c.slow_factor);
      if (factor_error == std::errc{} && last == end && c.slow_factor >= 1.0 && c.slow_factor <= kMostSlowness) return;
    }
    throw UsageError(
        fmt::format("--slow-worker '{}' is not I:K: give a worker, counted from 0, and how many times slower it "
                    "is, from 1 to {}, like 1:4",
                    text, kMostSlowness));
  };
  return {"I:K", c.slow_worker < 0 ? Json() : Json(fmt::format("{}:{}", c.slow_worker, c.slow_factor)), set};
}

OptionValue rounds_of(std::vector<int>& member) {
  const auto set = [&member](const std::string& option, const std::string& text) {
    member = whole_numbers_in(text);
    require(!member.empty() && member.front() >= 1 && std::ranges::is_sorted(member, std::less_equal<>()),
            fmt::format("{} '{}': give ascending rounds, from 1, with commas between, like 1,50,100", option, text));
  };
  return {"ROUNDS", member, set};
}

Json null_unless(bool applies, Json value) { return applies ? std::move(value) : Json(); }

std::string table_preset_help(std::string_view usual) {
  std::string text;
  for (const TablePreset& preset : table_presets()) {
    text += fmt::format("{} is {} steps, step size {}, epsilon {}; ", preset.name, preset.steps, preset.step_size,
                        preset.epsilon);
  }
  return fmt::format("{}{} {} [{}]", text, kTunedTable, find_table_preset(kTunedTable)->description, usual);
}

// The options of every training. `Configuration` is RunConfiguration or TabularConfiguration.

void add_seed_and_sources(OptionList& options, std::uint64_t& seed) {
  options.add("--seed", value_of(seed), "seed of all random numbers")
      .range(0, std::numeric_limits<std::uint64_t>::max())
      .common()
      .defining();
  options.add("--config", without_member("FILE"), "TOML file of options, like seed = 2").common().repeating();
  options.add("--help", without_member(""), "show the usual options");
  options.add("--help-all", without_member(""), "show all options").common();
}

template <typename Configuration>
void add_shared_mode_options(OptionList& options, Configuration& c) {
  constexpr std::string_view kWithoutMerges =
      "--merge-rate and --refresh-after-merge are for an asynchronous parameter server: give --agreement server "
      "--schedule async with them, and omit --server-takes";
  std::vector<std::string_view> graphs;
  std::vector<std::string_view> directed;
  for (const GossipTopology graph : kGossipTopologies) {
    graphs.push_back(name_of(graph));
    if (!is_symmetric(graph)) directed.push_back(name_of(graph));
  }
  options
      .add("--graph", choice_of(c.graph, graphs),
           fmt::format("topology of --agreement gossip; the directed ones ({}) use push-sum and are synchronous only",
                       fmt::join(directed, ", ")))
      .of_mode("--graph {} is the topology of gossip: give --agreement gossip with it");
  options
      .add("--server-shards", value_of(c.server_shards),
           "shards of a parameter server: workers if synchronous, extra MPI ranks if asynchronous")
      .range(1, kMostTrainingWorkers)
      .of_mode(
          "--server-shards {} is for a parameter server: give --agreement server with it; an asynchronous server has "
          "only one shard without --collect mpi");
  options
      .add("--merge-rate", value_of(c.merge_rate),
           "weight of a worker's parameters in an asynchronous server's update [1 / workers]")
      .of_mode(kWithoutMerges);
  options
      .add("--refresh-after-merge", value_of(c.refresh_after_merge),
           "whether the worker then takes the server's parameters")
      .of_mode(kWithoutMerges);
  options
      .add("--step-cost", parsed_by(parse_step_cost, c.step_cost, "COST"),
           "time added to each step: busy:T (CPU-bound) or wait:T (blocking), like wait:4ms; for networks, :pareto:A "
           "or :lognormal:S after it makes T the mean of random costs")
      .recorded()
      .resumed(Resume::kWithMode);
}

template <typename Configuration>
void add_shared_output_options(OptionList& options, Configuration& c) {
  options.add("--save-policy", value_of(c.outputs.policy), "write the trained policy").common();
  options.add("--record", value_of(c.outputs.record), "write the run record (JSON)").common();
  options.add("--record-points", value_of(c.record_points), "most points of the recorded curve; 0 for all")
      .range(0)
      .resumed(Resume::kAlways);
  options.add("--checkpoint", value_of(c.checkpoint.file), "save the run when it ends or is stopped").common();
  options.add("--resume", value_of(c.checkpoint.resume), "resume a checkpoint; more --steps extend it").common();
  add_progress_option(options, c.outputs.progress);
}

// The options of networks, and of tables that learn from rollouts.

void add_run_options(OptionList& options, RunConfiguration& c) {
  EnvironmentOptions& environment = c.environment_options;
  const EnvironmentInfo found = c.opened_environment != nullptr ? c.opened_environment->info() : EnvironmentInfo();
  options.begin_group(kRunGroup);
  options
      .add("--algorithm", {"NAME", c.algorithm()}, "see prl list; also a3c, impala, ape-x, recurrent-ppo, maskable-ppo")
      .common()
      .defining();
  options.add("--env", value_of(c.environment), "see prl list; gym:ID; py:FILE:CALLABLE")
      .common()
      .defining("environment");
  add_environment_options(options, environment, c.module);
  options
      .add("--rescale-actions", value_of(environment.rescale_actions),
           "the policy acts in [-1, 1], which is mapped to the bounds of a Python environment's Box [for each action "
           "whose bounds are far from it]")
      .defining()
      .recorded_if(environment.rescale_actions);
  options
      .add("--action-masks", value_of(environment.action_masks),
           "take only legal actions, where a Python environment has a mask")
      .defining()
      .in_record(found.masked)
      .recorded_if(found.masked);
  options
      .add("--images", word_of(environment.images, {"auto", "all", "large", "whole", "none"}),
           "which images get a CNN and are not flattened: all but small symbolic ones, all, those from 36x36, one "
           "that is the whole observation, or none")
      .defining()
      .in_record(null_unless(found.images_choice != "whole", found.images_choice))
      .recorded_if(found.images_choice != "whole");
  options.add("--preset", value_of(c.preset), "hyperparameters and network (see prl list) [default]")
      .common()
      .recorded()
      .resumed(Resume::kAlways);
  options.add("--steps", {"N", c.steps()}, "environment steps, in whole rounds [100000; see docs/algorithms.md]")
      .common()
      .range(1)
      .defining();
  options.add("--rounds", without_member("N"), "rounds in total, instead of --steps").range(1);
  options
      .add("--steps-per-round", {"N", c.steps_per_round},
           "environment steps per round, of all environments [the preset's]")
      .range(1)
      .defining();
  options
      .add("--warmup-rounds", value_of(c.warmup_rounds),
           "extra rounds at the start that train but are not timed and have no step cost")
      .range(0)
      .defining();
  options.add("--initial-policy", value_of(c.initial_policy), "start from a policy written by --save-policy")
      .typed("FILE")
      .recorded();
  add_seed_and_sources(options, c.seed);
}

void add_worker_options(OptionList& options, RunConfiguration& c, const ModeDescriptor& mode) {
  options.add("--collect", choice_of(c.collect, kCollectNames), "where environments are stepped").common().of_mode();
  options
      .add("--gpu-kernels", choice_of(c.gpu_kernels, kKernelNames),
           "where the kernels of --collect gpu or --device cuda run; host emulates them on the CPU")
      .of_mode(
          "--gpu-kernels says where the kernels of --collect gpu run, or those of --device cuda: give one of these too")
      .in_record(null_unless(mode.takes("gpu_kernels"), name_of(c.gpu_kernels)));
  options
      .add("--gpu-learner", choice_of(c.gpu_learner, {"auto", "libtorch", "processor", "kernels"}),
           "learner of --collect gpu: on the GPU with gradients by LibTorch or by our PPO kernel (kernels), or on the "
           "CPU (processor); auto takes the GPU if it can, and says why")
      .of_mode("--gpu-learner chooses the learner of --collect gpu: give both or none")
      .recorded_if(false);
  options
      .add("--device", device_of(c),
           "where the network learns and does central inference; cuda:N chooses a GPU, also for --collect gpu")
      .of_mode();
  options.add("--workers", workers_of(c), "threads, processes or MPI ranks; auto adapts the threads while it runs")
      .common()
      .range(1, kMostTrainingWorkers)
      .of_mode();
  options.add("--envs", value_of(c.environments), "environments of all workers together")
      .common()
      .range(1, kMostEnvironments)
      .defining("environments");
  options
      .add("--stagger-resets", value_of(c.stagger_resets),
           "truncate the first episodes at different lengths, so that environments do not run in phase")
      .defining();
  options
      .add("--inference", choice_of(c.inference, kInferenceNames),
           "where the policy runs: in the rollout workers, or batched at the learner")
      .of_mode();
  options.add("--threads-per-worker", value_of(c.threads_per_worker), "threads in each worker process or MPI rank")
      .range(1, kMostThreads)
      .of_mode();
  options
      .add("--learner-threads", value_of(c.learner_threads),
           "threads of the central learner; with --shards 1, they give the serial result")
      .common()
      .range(1, kMostTrainingWorkers)
      .of_mode();
  options
      .add("--shards", value_of(c.shards),
           "parts of each minibatch; runs with equal shards are bitwise identical [learner threads; workers with "
           "all-reduce]")
      .range(1)
      .defining();
}

void add_synchronisation_options(OptionList& options, RunConfiguration& c) {
  options
      .add("--agreement", choice_of(c.agreement, agreement_names()),
           "how learners synchronise; none is one central learner")
      .common()
      .of_mode();
  options.add("--agree-every", value_of(c.agree_every), "local rounds between parameter synchronisations")
      .range(1)
      .of_mode(
          "--agree-every {} is for learners that synchronise parameters: give a method such as --agreement server with "
          "it");
  options
      .add("--syncs-per-round", value_of(c.syncs_per_round),
           "parameter synchronisations in each round, spread evenly over its updates; at most one for each update")
      .range(1)
      .of_mode("--syncs-per-round {} is for synchronous parameter averaging: give --agreement server --schedule sync")
      .recorded_if(c.syncs_per_round != 1);
  options
      .add("--outer-rate", value_of(c.outer_rate), "learning rate of DiLoCo's outer step on the workers' mean change")
      .of_mode("--outer-rate {} is for synchronous parameter averaging: give --agreement server --schedule sync")
      .recorded_if(c.outer_rate != 1.0);
  options.add("--outer-momentum", value_of(c.outer_momentum), "Nesterov momentum of DiLoCo's outer step")
      .of_mode("--outer-momentum {} is for synchronous parameter averaging: give --agreement server --schedule sync")
      .recorded_if(c.outer_momentum != 0.0);
  options
      .add("--server-takes", choice_of(c.server_takes, kServerTakesNames),
           "what workers push to an asynchronous parameter server")
      .of_mode(
          "--server-takes gradients is for --agreement server --schedule async; for synchronous gradients give "
          "--agreement all-reduce");
  options
      .add("--all-reduce", choice_of(c.all_reduce, kAllReduceNames),
           "all-reduce algorithm of MPI ranks; shared-memory and one-barrier need one host; auto chooses by the hosts "
           "and the network's size; processes take those three too")
      .of_mode(
          "--all-reduce {} does not suit this mode: give --collect mpi --agreement all-reduce with it; shared-memory, "
          "one-barrier and auto also suit --collect processes --agreement all-reduce");
  options
      .add("--broadcast", choice_of(c.broadcast, kBroadcastNames),
           "send weights to every MPI rank, or once to each host, whose ranks must share a user and a container")
      .of_mode(
          "--broadcast hosts is for MPI ranks that all act with the same weights of a central learner: give --collect "
          "mpi with it, and omit --agreement, --inference and --schedule async");
  options
      .add("--codec", parsed_by(parse_codec, c.codec, "CODEC"),
           "compression of gradients, or of the changes that --agreement server averages: " + codec_usage())
      .of_mode(
          "--codec {} does not suit this mode: give --collect processes or mpi and --agreement all-reduce with it, or "
          "a synchronous --agreement server");
  options.add("--averages", choice_of(c.averages, kAveragesNames), "optimiser state of --agreement hogwild")
      .of_mode("--averages is for --agreement hogwild: omit it");
}

void add_schedule_options(OptionList& options, RunConfiguration& c, const ModeDescriptor& mode) {
  options.add("--schedule", choice_of(c.schedule, kScheduleTerms), "synchronous, one round ahead, or asynchronous")
      .common()
      .of_mode()
      .in_record(name_of(c.schedule));
  options
      .add("--order", choice_of(c.order, {"arrival", "round-robin"}),
           "order in which asynchronous workers exchange; round-robin repeats bitwise, at the slowest worker's pace")
      .of_mode("--order {} is for asynchronous workers: give --schedule async with it, or omit it");
  options
      .add("--min-share", value_of(c.min_share),
           "asynchronous workers wait for one that has less than this fraction of an equal share of the steps; with 0 "
           "they never wait")
      .of_mode("--min-share is for asynchronous workers: give --schedule async with it, or omit it");
  options.add("--queue-depth", value_of(c.queue_depth), "rollouts that an asynchronous worker may queue")
      .range(1)
      .of_mode("--queue-depth is for --schedule async with --agreement none: omit it");
  options
      .add("--max-lag", value_of(c.max_lag),
           "bound on the policy lag of asynchronous workers, in policy versions; each round makes one version, and "
           "with dqn, sac or a table each rollout does [no bound]")
      .range(0)
      .of_mode(
          "--max-lag {} bounds the age of the rollouts that asynchronous workers queue for a central learner, and "
          "this mode has no such queue: give --schedule async with it, and omit --agreement");
  options
      .add("--on-max-lag", choice_of(c.on_max_lag, {"wait", "drop"}),
           "keep --max-lag by waiting for slow asynchronous workers, or by dropping their stale rollouts")
      .of_mode();
  options
      .add("--spawn-actors", value_of(c.spawn.actors),
           "start asynchronous MPI actors as jobs of their own, so that one that dies is replaced; they use TCP")
      .of_mode(
          "--spawn-actors is for MPI ranks that are asynchronous rollout workers: give --collect mpi --schedule async "
          "with it, and no --agreement");
  // A pipeline is saved as the lag of one round that it equals.
  options.add("--lag", value_of(c.lag), "fixed policy lag in rounds, in a synchronous run")
      .range(0)
      .of_mode("--lag {} is for a synchronous central learner: omit --schedule and --agreement")
      .defining()
      .in_checkpoint(mode.lag);
  options.add("--publish-weights", value_of(c.publish_weights), "false: rollout workers never get new weights")
      .of_mode(
          "--publish-weights false is for rollout workers that run the policy of a central learner: omit --agreement "
          "and --inference")
      .defining();
}

void add_straggler_options(OptionList& options, RunConfiguration& c) {
  options
      .add("--reset-cost", parsed_by(parse_step_cost, c.reset_cost, "COST"),
           "time added to each reset, like --step-cost")
      .recorded()
      .resumed(Resume::kWithMode);
  options.add("--cost-rounds", rounds_of(c.cost_rounds), "rounds that have the step cost, like 1,50,100 [all]")
      .recorded()
      .resumed(Resume::kWithMode);
  options.add("--slow-worker", slow_worker_of(c), "make worker I a straggler with K times the added time, like 1:4")
      .recorded()
      .in_record(null_unless(c.slow_worker >= 0, c.slow_worker))
      .resumed(Resume::kWithMode);
  options.add("--grain", value_of(c.grain), "work stealing: environments that a thread takes at a time; 0 for none")
      .of_mode(
          "--grain divides the environments among synchronous threads: give --collect threads with it, and no "
          "--schedule async");
  options
      .add("--balance", choice_of(c.balance, kBalanceNames),
           "move environments to faster workers between rounds; results are unchanged")
      .of_mode(
          "--balance moves environments between the rollout workers of a synchronous central learner: give --collect "
          "threads, processes or mpi with it, and omit --inference, --schedule and --agreement");
  options
      .add("--cut-stragglers", value_of(c.cut_stragglers),
           "pre-empt slow workers once this share of workers has finished (DD-PPO: 0.6); each takes at least a "
           "quarter of its steps")
      .of_mode(
          "--cut-stragglers is for synchronous workers that run the policy and fill one batch: give --collect "
          "threads, processes or mpi, give --agreement none or all-reduce, and omit --inference and --schedule");
}

void add_output_options(OptionList& options, RunConfiguration& c) {
  EvaluationSetting& evaluation = c.evaluation;
  options.begin_group(kOutputGroup);
  options.add("--evaluate-every", value_of(evaluation.every_rounds), "rounds between evaluations")
      .common()
      .range(0)
      .defining("evaluation/every_rounds");
  options.add("--evaluation-episodes", value_of(evaluation.episodes), "episodes per evaluation")
      .range(1)
      .defining("evaluation/episodes");
  options.add("--final-episodes", value_of(evaluation.final_episodes), "evaluation episodes at the end")
      .common()
      .range(0)
      .defining("evaluation/final_episodes");
  options
      .add("--evaluation-threads", value_of(evaluation.threads),
           "threads that share an evaluation's episodes [those of the training]")
      .range(1, kMostThreads)
      .recorded()
      .resumed(Resume::kWithMode);
  options
      .add("--stop-at-return", target_of(evaluation.stop_at_return),
           "end the run once five evaluations in a row have reached X; none drops a resumed run's target")
      .resumed(Resume::kAlways);
  options
      .add("--solved-return", value_of(c.solved_return), "record when the first training episode had a return above X")
      .defining();
  add_action_option(options, "--evaluation-action", evaluation.action);
  options.at("--evaluation-action").defining("evaluation/action");
  options
      .add("--checkpoint-every", value_of(c.checkpoint.every_rounds),
           "rounds between checkpoints, warm-up rounds included; 0 for none")
      .range(0)
      .resumed(Resume::kAlways);
  options.add("--stop-after", value_of(c.checkpoint.stop_after), "stop after N rounds of the planned run; 0 runs all");
  options.add("--learner-from", value_of(c.checkpoint.learner_from),
              "take parameters and optimiser from this checkpoint; with --resume, hyperparameters may then differ");
  options
      .add("--allow-changed-args", without_member("true|false"),
           "with --resume, accept other values of arguments that the checkpoint holds only as digests")
      .by_default("false");
  options.add("--save-best-policy", value_of(c.outputs.best_policy), "write the policy of the best evaluation");
  options.add("--tensorboard", without_member("DIR"), "log returns, losses and throughput").common();
  options.add("--trace", value_of(c.outputs.trace), "write a timeline of all workers").common();
  add_shared_output_options(options, c);
}

// Hyperparameters. Each algorithm declares its own in fields_of(), and the preset gives their defaults.

void add_hyperparameter(OptionList& options, const SettingField& field, std::string help) {
  Option& option = options.add(option_name(field.name), without_member(value_of(field).type), std::move(help));
  option.defining("hyperparameters/" + option.setting());
}

void add_network_hyperparameters(OptionList& options) {
  options.begin_group("Algorithm and network (default: the preset's)");
  std::map<std::string, std::vector<std::string_view>> algorithms_with;
  for (const std::string_view algorithm : rule_names()) {
    RuleSetting rule = default_setting(algorithm);
    for (const SettingField& field : fields_of(rule)) {
      std::vector<std::string_view>& algorithms = algorithms_with[option_name(field.name)];
      if (algorithms.empty()) add_hyperparameter(options, field, std::string(field.description));
      algorithms.push_back(algorithm);
    }
  }
  const std::size_t all = rule_names().size();
  for (const auto& [name, algorithms] : algorithms_with) {
    if (algorithms.size() < all) options.at(name).help += fmt::format(" ({})", fmt::join(algorithms, ", "));
  }
  NetworkSpec network;
  for (const SettingField& field : fields_of(network)) {
    add_hyperparameter(options, field, std::string(field.description));
  }
  for (const char* name : {"--learning-rate", "--gamma", "--hidden"}) options.at(name).common();
}

// Other libraries' options. cli/sb3_options.cpp and cli/cleanrl_options.cpp turn them into prl's own.

void add_sb3_options(OptionList& options) {
  const auto add = [&options](const char* name, const char* type, std::string help) {
    options.add(name, without_member(type), std::move(help));
  };
  options.begin_group("As in Stable-Baselines3 (also --n-epochs, --clip-range, --net-arch and others)");
  add("--zoo", "FILE", "hyperparameters from a file of RL Baselines3 Zoo, like ppo.yml");
  options.at("--zoo").common();
  add("--n-envs", "N", "environments; unlike with --envs, the round grows with them");
  add("--n-steps", "N", "steps of each environment per round; for dqn, --n-step");
  add("--batch-size", "N", "--minibatch, or for dqn and sac --batch");
  add("--ent-coef", "X|auto", "--entropy-coefficient; for sac the temperature, or auto, or auto_0.1");
  add("--vf-coef", "X", "--value-coefficient; twice that with --preset cleanrl");
  add("--train-freq", "N", "steps of each environment per round (dqn, sac)");
  add("--gradient-steps", "N", "updates per round; -1: one a step (dqn, sac)");
  add("--target-update-interval", "N",
      "environment steps between updates of the target network (dqn); for sac, updates between them");
  add("--exploration-fraction", "X", "share of the run over which epsilon falls (dqn)");
  add("--total-target-entropy", "X|auto",
      "target entropy of all actions together, or auto; also --target_entropy, with the underscore (sac)");
  add("--policy", "CLASS", "MlpPolicy or another; makes sb3-defaults the default preset");
  add("--ortho-init", "true|false", "the opposite of --uniform-initialisation");
  add("--use-rms-prop", "true|false", "false means --optimiser adam (a2c)");

  // The library's other keywords are ignored, or refused unless they have the one value that prl follows.
  const std::vector<std::string> own = options.names();
  for (const Sb3Keyword& keyword : sb3_keywords()) {
    const std::string name = option_name(keyword.name);
    if (!keyword.only || options.find(known_spelling(name, own)) != nullptr) continue;
    options.add(name, without_member("VALUE"), "").hidden();
  }
}

void add_cleanrl_options(OptionList& options) {
  const auto add = [&options](const char* name, const char* type, const char* help) {
    options.add(name, without_member(type), help);
  };
  options.begin_group("As in CleanRL (also --env-id, --num-envs, --clip-coef, --anneal-lr and others)");
  add("--num-minibatches", "N", "minibatches in each epoch (ppo)");
  add("--train-frequency", "N", "steps of each environment per update (dqn)");
  add("--save-model", "true|false", "--save-policy ENV__EXP-NAME__SEED__TIME.policy");
  add("--exp-name", "NAME", "a part of the name of that file");
  // Synchronous runs on the CPU always repeat.
  options.add("--torch-deterministic", without_member("VALUE"), "").hidden();

  options.begin_group(kLeftOutGroup);
  const auto leave_out = [&options](const char* name, const char* counterpart) {
    options.add(name, without_member("VALUE"), counterpart).hidden();
  };
  leave_out("--cuda", "prl learns on a GPU only with --device cuda");
  leave_out("--track", "--tensorboard DIR logs a run");
  leave_out("--wandb-project-name", "--tensorboard DIR logs a run");
  leave_out("--wandb-entity", "--tensorboard DIR logs a run");
  leave_out("--capture-video", "prl records no videos");
  leave_out("--upload-model", "prl uploads nothing");
  leave_out("--hf-entity", "prl uploads nothing");
}

// A table from rollouts has the records of a network, and so the same rows, but for their help.
void add_rollout_table_options(OptionList& options) {
  options.at("--algorithm").help = "q-learning or sarsa";
  options.at("--preset").help = table_preset_help(kDefaultOfRollouts);
  options.at("--steps").help = "environment steps, in whole rounds [the preset's]";
  options.at("--envs").help = "environments of all workers together; also --agents";
  options.at("--collect").typed("serial|threads|processes|mpi");
  options.at("--agreement").help = "a table from rollouts takes only none";
  for (const char* name : {"--network", "--learner-threads", "--shards", "--device"}) {
    options.at(name).help = "not for a table";
  }
  options.begin_group(kModeGroup);
  options.add("--experience", without_member("rollouts"), "workers send their transitions to one learner").common();
  options.begin_group("Algorithm");
  TdSetting setting;
  for (const SettingField& field : fields_of(setting)) {
    add_hyperparameter(options, field, std::string(field.description));
    options.rows.back().common().value.current = value_of(field).current;
  }
  options.begin_group(kOutputGroup);
  options.add("--look-every", without_member("N"), "steps between evaluations, rounded up to whole rounds")
      .common()
      .range(1);
}

// The options of tables whose agents play a built-in task.

void add_table_mode_options(OptionList& options, TabularConfiguration& c) {
  options.begin_group(kModeGroup);
  options
      .add("--collect", choice_of(c.collect, kCollectNames), "where workers run [serial; threads with several workers]")
      .common()
      .of_mode();
  options.add("--workers", value_of(c.workers), "threads, processes or MPI ranks")
      .common()
      .range(1, kMostTableWorkers)
      .of_mode();
  options
      .add("--experience", choice_of(c.experience, kExperienceNames),
           "epsilon-greedy agents, uniform samples of the model, or samples of a fixed pool; the value rollouts has "
           "options of its own")
      .common()
      .defining();
  options
      .add("--agreement", choice_of(c.agreement, kTableAgreementNames),
           "how workers share the table: rows divided by state (partition), lock-free (shared), gossip, or a server "
           "of tables, experience or gradients [none if serial, server with mpi, shared with agents or gpu, else "
           "partition]")
      .common()
      .of_mode();
  const auto index = [&c] { return c.schedule == Schedule::kLockStep ? 0U : 1U; };
  const auto choose = [&c](std::size_t chosen) {
    c.schedule = chosen == 0 ? Schedule::kLockStep : Schedule::kFreeRunning;
  };
  options
      .add("--schedule", value_of(ChoiceField{{"sync", "async"}, index, choose}),
           "synchronous or asynchronous, with server and gossip [async with shared and gradients, else sync]")
      .common()
      .of_mode()
      .in_record(name_of(c.schedule));
  options
      .add("--local-updates", value_of(c.local_updates),
           fmt::format("a worker's updates between synchronisations [1; {} for agents with the preset {}]",
                       find_table_preset(kTunedTable)->local_updates, kTunedTable))
      .range(1, 1'000'000)
      .of_mode();
  options.add("--agents", value_of(c.agents), "agents of all workers together; also --envs [workers; 1024 on a GPU]")
      .defining();
  options.add("--batch", value_of(c.batch), "transitions per sweep, message of experience or GPU launch")
      .range(1, kMostTransitions)
      .of_mode();
  options.add("--pool", value_of(c.pool), "transitions of the pool").range(1, kMostTransitions).defining();
  options
      .add("--gpu-kernels", choice_of(c.gpu_kernels, kKernelNames),
           "where the kernels of --collect gpu run; host emulates them on the CPU")
      .of_mode()
      .recorded_if(c.collect == CollectMode::kGpu);
  add_shared_mode_options(options, c);
  options.at("--server-shards").range(1, 64);
}

void add_table_hyperparameters(OptionList& options, TabularAgentSetting& setting) {
  const auto add = [&options](const char* name, OptionValue value, const char* help) -> Option& {
    Option& option = options.add(name, std::move(value), help);
    return option.defining("hyperparameters/" + option.setting());
  };
  options.begin_group("Algorithm");
  add("--gamma", value_of(setting.gamma), "discount, below 1").common();
  add("--step-size", {"SCHEDULE", setting.step_size.text()},
      "a constant, power:W (1/n^W by visits n), vanishing (power:2) or lingering (power:0.4) [the preset's]")
      .common();
  add("--epsilon", {"SCHEDULE", to_string(setting.epsilon)},
      "a constant; linear:A:B:P% or total:A:B:STEPS by the run's steps; linear:A:B:STEPS by one agent's [the preset's]")
      .common();
  add("--subsets", value_of(setting.subsets),
      "split the actions into N subsets, and take an update's maximum only within the action's subset; 1 is "
      "Q-learning");
  add("--replay", value_of(setting.replay_capacity), "transitions of each agent's replay; 0 for none")
      .range(0, kMostTransitions);
  add("--replay-batch", value_of(setting.replay_batch), "updates per step from the replay");
  add("--episode-limit", value_of(setting.walk.episode_limit),
      "steps until an episode is truncated; 0 for never [the table's]")
      .range(0);
  add("--exploring-starts", value_of(setting.walk.exploring_starts),
      "episodes begin with a pair drawn uniformly, not at the table's start")
      .typed("");
}

void add_table_output_options(OptionList& options, TabularConfiguration& c) {
  options.begin_group(kOutputGroup);
  options.add("--look-every", value_of(c.look_every), "steps between evaluations of ||Q - Q*||")
      .common()
      .range(1)
      .recorded("evaluation/look_every")
      .resumed(Resume::kAlways);
  options.add("--stop-at-error", value_of(c.stop_at_error), "stop once ||Q - Q*|| is at most X; 0 for never")
      .recorded("evaluation/stop_at_error")
      .resumed(Resume::kAlways);
  options
      .add("--stop-at-return", target_of(c.stop_at_return),
           "play the greedy policy in each evaluation, and stop once five in a row have reached X")
      .resumed(Resume::kAlways);
  options
      .add("--evaluation-episodes", value_of(c.evaluation_episodes),
           "episodes of the greedy policy in each evaluation [none; 32 with --stop-at-return]")
      .range(1, 1'000'000)
      .defining("evaluation/episodes")
      .recorded_if(false);
  options.add("--final-episodes", value_of(c.final_episodes), "episodes of the greedy policy at the end")
      .common()
      .range(0)
      .resumed(Resume::kAlways);
  options.add("--checkpoint-every", value_of(c.checkpoint.every_looks), "evaluations between checkpoints; 0 for none")
      .range(0)
      .resumed(Resume::kAlways);
  add_shared_output_options(options, c);
}

Json typed_value(const Option& option, const std::string& text) {
  if (option.value.type == "N") return parsed_value<long>(option.name, text);
  if (option.value.type == "X") return parsed_value<double>(option.name, text);
  return option.value.type == "true|false" ? Json(text == "true") : Json(text);
}

// An option without a member has the value of its setting, and is recorded only where that is not the default.
void take_values_without_members(const Settings& settings, OptionList& options) {
  for (Option& option : options.rows) {
    if (option.value.set || !option.value.current.is_null()) continue;
    const Json given = settings.has(option.name) ? typed_value(option, settings.text(option.name)) : Json();
    if (given.is_null() || (!option.default_text.empty() && given == typed_value(option, option.default_text))) {
      option.recorded_if(false);
    } else {
      option.value.current = given;
    }
  }
}

OptionList all_options_of(Training training) {
  RunConfiguration run = default_configuration(training == Training::kNetwork ? "ppo" : "q-learning");
  TabularConfiguration table;
  OptionList options = training == Training::kTableOfBuiltInTask ? options_of(table) : options_of(run);
  if (training == Training::kNetwork) {
    add_network_hyperparameters(options);
    add_sb3_options(options);
    add_cleanrl_options(options);
  } else if (training == Training::kTableFromRollouts) {
    add_rollout_table_options(options);
  }
  std::ranges::stable_partition(options.rows, [](const Option& option) { return option.group != kOutputGroup; });
  for (Option& option : options.rows) option.value.set = nullptr;  // the members end with this function
  return options;
}

}  // namespace

void add_environment_options(OptionList& options, EnvironmentOptions& environment, ModuleChoice& module) {
  const auto add_resumed = [&options](const char* name, OptionValue value, std::string help) -> Option& {
    return options.add(name, std::move(value), std::move(help)).resumed(Resume::kAlways);
  };
  options
      .add(kEnvironmentArgument, keywords_of(kEnvironmentArgument, environment.arguments),
           "keyword argument of a Python environment")
      .common()
      .repeating()
      .recorded("environment_arguments");
  options
      .add("--python", value_of(environment.python),
           "interpreter of a Python environment or module [the active virtual environment's, else the project's]")
      .typed("PATH");
  add_resumed("--env-timeout", value_of(environment.timeout_seconds),
              "seconds that one call of a Python environment or module may take; 0 for no limit");
  add_resumed("--env-close-timeout", value_of(environment.close_seconds),
              "seconds that close() may take for each instance of a Python environment");
  options
      .add("--max-episode-steps", value_of(environment.max_episode_steps),
           "truncate episodes of a Python or MuJoCo environment after N steps; 0 uses its own limit")
      .defining()
      .in_record(null_unless(environment.max_episode_steps > 0, environment.max_episode_steps));
  add_resumed("--log-info", keys_of(environment.info_keys),
              "numbers in an episode's last info that evaluations average, like is_success,episode.l");
  options
      .add("--ignore-keys", value_of(environment.ignored_keys),
           "entries of a Dict or Tuple observation that the network does not get, like mission,state.name")
      .typed("KEYS")
      .defining()
      .in_record(null_unless(!environment.ignored_keys.empty(), environment.ignored_keys))
      .recorded_if(!environment.ignored_keys.empty());
  add_resumed("--autoreset", word_of(environment.autoreset, {"auto", "next-step", "same-step"}),
              "when a vector environment restarts an episode that has ended [what it declares]");
  add_resumed("--instances-per-process", value_of(environment.instances_per_process),
              "how many instances of a Python environment share a process, and with it their class attributes and "
              "global variables; 0 for one, but Gymnasium's own tasks all share")
      .recorded_if(environment.instances_per_process != 0);
  add_resumed("--evaluation-instances", value_of(environment.evaluation_instances),
              "how many of the --evaluation-envs one evaluation thread steps together; 0 for as many as in training");
  options.add("--replay-check", value_of(environment.replay_check),
              "first take random actions in a Python environment, to test its seeding and its instances' independence");
  add_resumed("--first-worker-index", value_of(environment.first_worker_index),
              "the smallest worker_index that a factory with this parameter gets");
  add_resumed("--worker-index-base", value_of(environment.worker_index_base),
              "whether a factory's worker_index, rank or idx counts the training's instances from 0 or from 1 [1]")
      .range(0, 1);
  add_resumed("--evaluation-envs", value_of(environment.evaluation_envs),
              fmt::format("how many instances of a Python environment each evaluation thread makes, as --envs says "
                          "for the training [{}]",
                          kEvaluationBatch));

  const bool has_module = !module.name.empty();
  options.add("--network", value_of(module.name), "your own PyTorch module, as py:FILE:CALLABLE")
      .common()
      .defining()
      .in_record(null_unless(has_module, module.name))
      .recorded_if(has_module);
  options.add(kNetworkArgument, keywords_of(kNetworkArgument, module.arguments), "keyword argument of that callable")
      .repeating()
      .recorded("network_arguments")
      .recorded_if(has_module);
  add_resumed("--network-threads", value_of(module.threads),
              "PyTorch's threads in each worker; above 1, modes are not bitwise identical")
      .recorded_if(has_module);
}

void add_action_option(OptionList& options, std::string name, EvaluationAction& action) {
  using enum EvaluationAction;
  options.add(std::move(name), choice_of(action, {name_of(kMean), name_of(kSampled), name_of(kEpsilonGreedy)}),
              "take the most likely action, a sampled one, or a random one in 1 % of the steps [mean; on Atari "
              "sampled, for DQN epsilon-greedy]");
}

void add_progress_option(OptionList& options, ProgressStyle& style) {
  options.add("--progress", choice_of(style, {"auto", "plain", "none"}),
              "progress output; none also omits the summary");
}

OptionList options_of(RunConfiguration& c) {
  const ModeDescriptor mode = mode_of(c);
  OptionList options;
  add_run_options(options, c);
  options.begin_group(kModeGroup);
  add_worker_options(options, c, mode);
  add_synchronisation_options(options, c);
  add_schedule_options(options, c, mode);
  add_shared_mode_options(options, c);
  options.at("--merge-rate").in_record(c.merge_rate_or_mean());
  add_straggler_options(options, c);
  add_output_options(options, c);
  take_values_without_members(c.settings, options);
  return options;
}

OptionList options_of(TabularConfiguration& c) {
  OptionList options;
  options.begin_group(kRunGroup);
  options.add("--algorithm", {"NAME", name_of(c.setting.rule)}, "q-learning or sarsa").common().defining();
  options.add("--env", value_of(c.environment), "a table of prl list; gym:ID; py:FILE:CALLABLE")
      .common()
      .defining("environment");
  options.add("--preset", value_of(c.preset), table_preset_help(kDefaultOfAgents)).common().resumed(Resume::kAlways);
  options.add("--steps", value_of(c.steps), "steps or sampled transitions of all workers [the preset's]")
      .common()
      .range(1, kMostRunSteps)
      .recorded()
      .resumed(Resume::kAlways);
  add_seed_and_sources(options, c.setting.seed);
  add_table_mode_options(options, c);
  add_table_hyperparameters(options, c.setting);
  add_table_output_options(options, c);
  take_values_without_members(c.settings, options);
  return options;
}

const OptionList& train_options(Training training) {
  static const std::array lists = {all_options_of(Training::kNetwork), all_options_of(Training::kTableFromRollouts),
                                   all_options_of(Training::kTableOfBuiltInTask)};
  return lists.at(static_cast<std::size_t>(training));
}

RunConfiguration default_configuration(std::string_view algorithm) {
  RunConfiguration c;
  c.rule = default_setting(algorithm);
  if (!is_table_algorithm(algorithm)) return c;
  const TabularConfiguration of_agents;
  c.environment = of_agents.environment;
  c.evaluation.final_episodes = of_agents.final_episodes;
  return c;
}

template <typename Value>
Value option_value(const RunConfiguration& configuration, std::string_view option) {
  const Option* const row = train_options(Training::kNetwork).find(option);
  if (row == nullptr) throw std::logic_error(fmt::format("the table of options has no {}", option));
  const Settings& settings = configuration.settings;
  return parsed_value<Value>(option, settings.has(option) ? settings.text(option) : row->default_text);
}

template std::string option_value(const RunConfiguration&, std::string_view);
template bool option_value(const RunConfiguration&, std::string_view);
template int option_value(const RunConfiguration&, std::string_view);
template long option_value(const RunConfiguration&, std::string_view);
template float option_value(const RunConfiguration&, std::string_view);
template double option_value(const RunConfiguration&, std::string_view);

}  // namespace prl
