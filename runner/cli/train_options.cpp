#include "runner/cli/train_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cstdlib>

#include "algorithms/descriptor.hpp"
#include "envs/external/python_request.hpp"
#include "envs/registry.hpp"
#include "parallel/transport/mpi/mpi_spawner.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/cli/action_rescaling.hpp"
#include "runner/cli/auto_workers.hpp"
#include "runner/cli/environment_options.hpp"
#include "runner/cli/fit_advice.hpp"
#include "runner/cli/network_options.hpp"
#include "runner/cli/option_spellings.hpp"
#include "runner/cli/option_values.hpp"
#include "runner/cli/preset_choice.hpp"
#include "runner/cli/preset_warnings.hpp"
#include "runner/cli/shared_options.hpp"
#include "runner/cli/table_rollout_options.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/sb3_keywords.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/io/trained_space.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/process/mpi_job.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

constexpr const char* kWhole = "N";
// Above it the number of steps so far would not fit its type in a run with warm-up rounds.
constexpr long kMostSteps = 1'000'000'000'000'000;
constexpr long kMostStepsOfRound = 1'000'000'000;
constexpr double kMostSlowness = 1000.0;

void add_run_options(CLI::App& command, TrainOptions& o) {
  RunConfiguration& c = o.base;
  command.get_help_ptr()->group(kRunGroup);
  command.option_defaults()->group(kRunGroup);
  add_value(command, "--algorithm", o.algorithm, "NAME",
            "see prl list; also a3c, impala, ape-x, recurrent-ppo, maskable-ppo");
  add_value(command, "--env", c.environment, "NAME", "see prl list; gym:ID; py:FILE:CALLABLE");
  add_environment_options(command, c.environment_options);
  add_value(command, "--rescale-actions", c.environment_options.rescale_actions, "true|false",
            "the policy acts in [-1, 1], which is mapped to the bounds of a Python environment's Box [where those "
            "are far from it]")
      ->default_str("");
  add_value(command, "--action-masks", c.environment_options.action_masks, "true|false",
            "take only legal actions, where a Python environment has a mask");
  add_choice<std::string>(
      command, "--images", c.environment_options.images,
      {{"auto", "auto"}, {"all", "all"}, {"large", "large"}, {"whole", "whole"}, {"none", "none"}},
      "which images get a CNN and are not flattened: all but small symbolic ones, all, those from 36x36, one that "
      "is the whole observation, or none [auto]");
  add_network_options(command, c.module);
  add_value(command, "--preset", c.preset, "NAME", "hyperparameters and network (see prl list) [default]");
  add_value(command, "--steps", o.steps, kWhole, "environment steps, in whole rounds [100000; see docs/algorithms.md]");
  add_value(command, "--rounds", o.rounds, kWhole, "rounds in total, instead of --steps");
  add_value(command, "--steps-per-round", o.steps_per_round, kWhole,
            "environment steps per round, of all environments [the preset's]");
  add_value(command, "--warmup-rounds", c.warmup_rounds, kWhole,
            "extra rounds at the start that train but are not timed and have no step cost");
  add_value(command, "--initial-policy", c.initial_policy, "FILE", "start from a policy written by --save-policy")
      ->check(file_name());
}

// The word auto counts as one worker until configure() knows the run, so that all defaults are the serial run's.
CLI::Validator auto_workers_into(bool& automatic) {
  const auto read = [&automatic](std::string& text) {
    automatic = text == "auto";
    if (automatic) text = "1";
    return std::string();
  };
  return {read, ""};
}

// Some options that are no fields of a mode stand between those in --help.
void add_mode_options(CLI::App& command, TrainOptions& o) {
  RunConfiguration& c = o.base;
  command.option_defaults()->group(kModeGroup);
  for (const ModeField& field : mode_fields_of(c)) {
    if (field.name == "graph") break;  // add_shared_options() adds the rest
    if (field.name == "codec") {
      add_value(command, "--codec", o.codec, "CODEC", field.description);
    } else {
      add_mode_field(command, field);
    }
    if (field.name == "device") command.get_option("--device")->transform(gpu_number_into(c.gpu_number));
    if (field.name == "workers") {
      command.get_option("--workers")->type_name("N|auto")->transform(auto_workers_into(c.auto_workers));
      add_value(command, "--envs", c.environments, kWhole, "environments of all workers together");
      add_value(command, "--stagger-resets", c.stagger_resets, "true|false",
                "truncate the first episodes at different lengths, so that environments do not run in phase");
    } else if (field.name == "learner_threads") {
      add_value(command, "--shards", o.shards, kWhole,
                "parts of each minibatch; runs with equal shards are bitwise identical [learner threads; workers with "
                "all-reduce]");
      add_value(command, "--reset-cost", o.reset_cost, "COST", "time added to each reset, like --step-cost");
      add_value(command, "--slow-worker", o.slow_worker, "I:K",
                "make worker I a straggler with K times the added time, like 1:4");
    }
  }
  add_value(command, "--cost-rounds", o.cost_rounds, "ROUNDS", "rounds that have the step cost, like 1,50,100 [all]");
}

void add_output_options(CLI::App& command, TrainOptions& o) {
  EvaluationSetting& evaluation = o.base.evaluation;
  command.option_defaults()->group(kOutputGroup);
  add_value(command, "--evaluate-every", evaluation.every_rounds, kWhole, "rounds between evaluations");
  add_value(command, "--evaluation-episodes", evaluation.episodes, kWhole, "episodes per evaluation");
  add_value(command, "--final-episodes", evaluation.final_episodes, kWhole, "evaluation episodes at the end");
  add_value(command, "--evaluation-threads", evaluation.threads, kWhole,
            "threads that share an evaluation's episodes [those of the training]")
      ->default_str("");
  add_value(command, "--stop-at-return", evaluation.stop_at_return, "X",
            "end the run once five evaluations in a row have reached X; none drops a resumed run's target");
  add_value(command, "--solved-return", o.base.solved_return, "X",
            "record when the first training episode had a return above X");
  add_action_option(command, "--evaluation-action", evaluation.action);
  CheckpointSetting& checkpoint = o.base.checkpoint;
  add_value(command, "--checkpoint-every", checkpoint.every_rounds, kWhole,
            "rounds between checkpoints, warm-up rounds included; 0 for none");
  add_value(command, "--stop-after", checkpoint.stop_after, kWhole,
            "stop after N rounds of the planned run; 0 runs all");
  add_value(command, "--learner-from", checkpoint.learner_from, "FILE",
            "take parameters and optimiser from this checkpoint; with --resume, hyperparameters may then differ")
      ->check(file_name());
  add_value(command, "--save-policy", o.save_policy, "FILE", "write the trained policy")->check(file_name());
  add_value(command, "--save-best-policy", o.save_best_policy, "FILE", "write the policy of the best evaluation")
      ->check(file_name());
  add_value(command, "--tensorboard", o.tensorboard, "DIR", "log returns, losses and throughput")->check(file_name());
  add_value(command, "--trace", o.trace, "FILE", "write a timeline of all workers")->check(file_name());
}

void require_images(const std::string& algorithm, const std::string& environment) {
  if (descriptor_of(default_setting(algorithm)).capabilities.images) return;
  throw UsageError(
      fmt::format("{} gives images, and {} has no convolutional network: give --algorithm ppo, a2c, vtrace or "
                  "dqn, or flatten them with --images none or FlattenObservation, or {}",
                  environment, algorithm, kMeasureOwnTrainer));
}

// So that the record says what computed the gradients.
void choose_autograd(const TrainOptions& options, RunConfiguration& c) {
  constexpr auto kAutograd = static_cast<std::size_t>(Backpropagation::kAutograd);
  for (const SettingField& field : fields_of(c.rule)) {
    if (field.name != "backpropagation") continue;
    const auto& choice = std::get<ChoiceField>(field.value);
    // Of a resumed run every setting counts as given.
    if (options.given.contains("--backpropagation") && choice.index() != kAutograd && c.checkpoint.resume.empty()) {
      throw UsageError("--backpropagation flat has its layers and convolutions only on the CPU: omit it, or --device cuda");
    }
    choice.choose(kAutograd);
  }
}

void require_length(const char* option, long value, long most) {
  if (value >= 1 && value <= most) return;
  throw UsageError(fmt::format("{} is {}: give a whole number from 1 to {}", option, value, most));
}

// Several presets come from programs with a single environment, which no parallel mode could run.
void give_each_worker_an_environment(RunConfiguration& c) {
  if (c.environments != 1 || c.workers <= 1) return;
  c.environments = c.workers;
  c.warnings.push_back(fmt::format(
      "--preset {} has one environment, so the run takes one for each of its {} workers: give --envs to choose", c.preset,
      c.workers));
}

// Job scripts often set these variables to all of the job's cores, and every worker's Python inherits them.
void warn_of_thread_pools(RunConfiguration& c) {
  if (c.workers <= 1 || !is_python_environment(c.environment)) return;
  for (const char* name : {"OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "GOTO_NUM_THREADS", "MKL_NUM_THREADS"}) {
    const char* const value = std::getenv(name);
    const long threads = value != nullptr ? std::strtol(value, nullptr, 10) : 1;
    if (threads <= 1 || threads <= cores_of_job(usable_cores()) / c.workers) continue;
    c.warnings.push_back(
        fmt::format("{} lets the Python of each of the {} workers start {} threads, which would compete for the cores: "
                    "unset it",
                    name, c.workers, threads));
  }
}

// Whether the run resumes one that was planned in rounds, and keeps that plan. Its checkpoint holds the plan as the most
// steps that those rounds can take.
bool resumes_counted_rounds(const RunConfiguration& c) {
  if (c.checkpoint.resume.empty()) return false;
  bool keeps_rounds = false;
  CheckpointFile("--resume", c.checkpoint.resume).read_header([&](const Json& header) {
    const bool has_budget = header.contains(Json::json_pointer("/options/step_budget"));
    keeps_rounds = !has_budget && header.at("settings").value("/steps", 0L) == c.steps();
  });
  return keeps_rounds;
}

// Rounds of whole episodes differ in length, so the run counts its steps. Every episode has one at least.
void set_step_budget(long steps, RunConfiguration& c) {
  const auto* const reinforce = std::get_if<ReinforceSetting>(&c.rule);
  require(reinforce == nullptr || !reinforce->optimiser.anneal_learning_rate,
          "--anneal-learning-rate needs the number of rounds, which --steps leaves open for whole episodes: give "
          "--rounds");
  c.step_budget = steps;
  c.rounds = (steps - 1) / c.episodes_per_round() + 1;
}

// Sets the steps of a round and the number of rounds.
void set_length(const TrainOptions& options, RulePreset preset, const EnvironmentInfo& info, RunConfiguration& c) {
  if (c.episodes_per_round() > 0 && options.steps_per_round) {
    throw UsageError(fmt::format(
        "--steps-per-round is no setting of {}, whose rounds are whole episodes: give --episodes", c.algorithm()));
  }
  if (c.episodes_per_round() > 0 && info.time_limit == 0) {
    throw UsageError(fmt::format("{} collects whole episodes, and {} declares no time limit: give --max-episode-steps",
                                 c.algorithm(), c.environment));
  }
  preset.setting = c.rule;
  // A table's round is rounded up to whole steps, so that any number of environments will do.
  if (options.table && c.environments > 0) {
    preset.steps_per_round = ((preset.steps_per_round - 1) / c.environments + 1) * c.environments;
  }
  // A preset may have rounds of a single step.
  preset.steps_per_round = options.steps_per_round.value_or(
      preset.environments > 0 ? std::max(preset.steps_per_round, c.environments) : preset.steps_per_round);
  if (preset.steps_per_round < 1) throw UsageError("--steps-per-round must be at least 1: give a positive number");
  const long steps = steps_per_round(preset, info);
  if (steps > kMostStepsOfRound) {
    throw UsageError(fmt::format("--episodes {} may take {} steps a round, more than {}: give fewer",
                                 c.episodes_per_round(), steps, kMostStepsOfRound));
  }
  c.steps_per_round = static_cast<int>(steps);
  if (options.steps && options.rounds) {
    throw UsageError("--steps and --rounds both say how long the run is: give one of them");
  }
  if (options.rounds) {
    require_length("--rounds", *options.rounds, kMostSteps / c.steps_per_round);
    c.rounds = *options.rounds;
  } else {
    const long all = options.steps.value_or(preset.steps);
    require_length("--steps", all, kMostSteps);
    c.rounds = (all - 1) / c.steps_per_round + 1;
    if (c.episodes_per_round() > 0 && !resumes_counted_rounds(c)) set_step_budget(all, c);
  }
}

void fit_network(RunConfiguration& c) {
  const auto fit = descriptor_of(c.rule).fit_network;
  // Validation says why an algorithm cannot take these actions.
  if (fit == nullptr || !why_not(c.algorithm(), c.network.action_kind).empty()) return;
  as_usage_error([&] { fit(c.rule, c.network); });
}

template <typename Value>
std::optional<Value> given_setting(const TrainOptions& options, std::string_view name) {
  const auto found = options.settings.find(name);
  return found == options.settings.end() ? std::nullopt : std::get<std::optional<Value>>(found->second);
}

// Of a resumed run every setting counts as given, so only its first start names an ignored --trunk.
void warn_of_unused_layers(const TrainOptions& options, RunConfiguration& c) {
  const std::string trunk = c.checkpoint.resume.empty() ? given_setting<std::string>(options, "trunk").value_or("") : "";
  require(trunk != "shared" || c.network.shared_trunk,
          fmt::format("the networks of {} share no layers: omit --trunk shared", c.algorithm()));
  const std::string_view reason = descriptor_of(c.rule).capabilities.why_not_value;
  if (reason.empty()) return;
  if (!c.network.value_hidden.empty()) {
    c.warnings.push_back(fmt::format("--value-hidden adds layers that are never trained: {}", reason));
  }
  if (trunk == "separate") {
    c.warnings.push_back(fmt::format("--trunk separate adds a value network that is never trained: {}", reason));
  }
}

// What "auto" means beside the other options. Those that no CNN has go on with flattened Dicts, as they always have.
std::string images_beside(const TrainOptions& options) {
  const bool has_cnn = descriptor_of(default_setting(options.algorithm)).capabilities.images &&
                       !given_setting<bool>(options, "sde").value_or(false);
  if (!has_cnn) return "flat";
  return options.base.preset.ends_with("atari") ? "all" : "auto";
}

// Every rank describes the environment at the same time, and a spawned actor while others train.
int describing_index(const RunConfiguration& c) {
  if (c.spawn.place.empty()) return launched_rank();
  return kIndicesOfRun - 1 - static_cast<int>(parse_spawned_place(c.spawn.place).caller.place);
}

// Reads I:K.
void set_slow_worker(const std::string& text, RunConfiguration& c) {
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
}

}  // namespace

long steps_per_round(const RulePreset& preset, const EnvironmentInfo& environment) {
  const long episodes = needs_of(preset.setting).episodes;
  return episodes > 0 ? episodes * environment.time_limit : preset.steps_per_round;
}

void add_train_options(CLI::App& command, TrainOptions& options) {
  add_run_options(command, options);
  add_mode_options(command, options);
  if (options.table) {
    add_table_rollout_options(command, options);
  } else {
    add_rule_options(command, options.settings);
    add_sb3_options(command, options.sb3);
    add_cleanrl_options(command, options.cleanrl);
  }
  add_output_options(command, options);
  add_shared_options(command, options, options.base.seed, options.base.merge_rate);
  accept_usual_spellings(command);
  for (CLI::Option* option : command.get_options()) {
    option->each([&options, name = option->get_name()](const std::string&) { options.given.insert(name); });
    if (!takes_keywords(option->get_name())) option->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  }
}

RunConfiguration configure(const TrainOptions& typed) {
  TrainOptions options = without_shorthand(typed);
  RunConfiguration c = options.base;
  const auto names = options.table ? tabular_rule_names() : rule_names();
  if (std::find(names.begin(), names.end(), options.algorithm) == names.end()) {
    throw UsageError(unknown_algorithm(options.algorithm));
  }
  if (c.preset == "sb3-defaults" && typed.base.preset.empty() && !find_sb3_keyword(options.algorithm, "policy")) {
    throw UsageError(fmt::format("--policy takes the defaults of Stable-Baselines3, which has no {}: omit it, or give a --preset",
                                 options.algorithm));
  }
  if (!options.save_best_policy.empty() && c.evaluation.every_rounds == 0 && c.evaluation.final_episodes == 0) {
    throw UsageError("--save-best-policy needs evaluations: give --evaluate-every");
  }
  if (options.table) check_table_rollout_options(options);
  if (c.auto_workers) check_auto_workers(options);
  check_module_options(options);
  const auto trained_spaces = trained_spaces_of(c);
  if (!trained_spaces.empty()) trained_spaces.front().second.impose_on(c.environment_options);
  if (const std::string& asked = options.base.environment_options.images; asked != "auto")
    c.environment_options.images = asked;
  if (c.environment_options.images == "auto") c.environment_options.images = images_beside(options);
  c.environment_options.describing_index = describing_index(c);
  c.environment_options.seed = c.seed;
  c.environment_options.overlap = c.auto_workers;
  c.environment_options.table = options.table;
  c.opened_environment = open_environment(c.environment, c.environment_options);
  const EnvironmentInfo info = c.opened_environment->info();
  c.warnings.insert(c.warnings.end(), info.warnings.begin(), info.warnings.end());
  for (const auto& [source, space] : trained_spaces) {
    std::ranges::copy(space.check(info, source), std::back_inserter(c.warnings));
  }
  if (info.image && c.module.name.empty()) require_images(options.algorithm, c.environment);
  RulePreset preset = choose_preset(typed, options, info);
  std::ranges::copy(preset_warnings(preset, options, info), std::back_inserter(c.warnings));
  c.preset = preset.name;
  c.network = preset.network = info.fitted(preset.network);
  c.network.device = c.device == Device::kCuda && c.gpu_kernels == GpuKernels::kHost ? Device::kEmulated : c.device;
  // With --collect gpu, --device only chooses the GPU.
  if (c.collect == CollectMode::kGpu) c.network.device = Device::kCpu;
  if (!options.table) {
    translate_train_frequency(options);
    translate_sb3_options(preset, options, c.warnings);
  }
  if (options.given.contains("--envs")) {
    c.environments = options.base.environments;
  } else if (preset.environments > 0) {
    c.environments = preset.environments;
    give_each_worker_an_environment(c);
  }
  if (preset.stagger_resets && !options.given.contains("--stagger-resets")) c.stagger_resets = true;
  fit_default_sizes(options, preset, c);
  c.rule = preset.setting;
  apply_rule_options(options.settings, c);
  if (!options.given.contains("--evaluation-action") && is_atari_game(c.environment)) {
    c.evaluation.action = action_on_atari(samples_actions(c));
  }
  if (c.network.device != Device::kCpu) choose_autograd(options, c);
  fit_network(c);
  if (!options.given.contains("--rescale-actions") && !c.environment_options.rescale_actions) {
    rescale_actions_if_needed(c);
  }
  take_module(options, c);
  warn_of_unused_layers(options, c);
  warn_of_unused_inputs(typed, info, c);
  c.evaluation.of_agents = info.agents > 1 && is_python_environment(c.environment) &&
                           c.evaluation.every_rounds == 0 && !options.written.contains("--final-episodes");
  // Each further thread would need its own interpreter for a PyTorch module, or its own buffers on the GPU.
  const bool own_cpu_policy = c.network.module == nullptr && (!info.image || c.network.device == Device::kCpu);
  c.evaluation.shared = own_cpu_policy && !options.given.contains("--evaluation-threads");
  set_length(options, preset, info, c);
  if (!options.table) apply_cleanrl_options(preset, options, c);
  if (options.table) evaluate_table_for_target(options, c);
  const ModeDescriptor mode = mode_of(c);
  c.learner_threads = mode.learner_threads;
  c.shards = options.shards.value_or(mode.default_shards);
  c.step_cost = parse_option("--step-cost", options.step_cost, parse_step_cost);
  c.reset_cost = parse_option("--reset-cost", options.reset_cost, parse_step_cost);
  as_usage_error([&] { c.codec = parse_codec(options.codec); });
  if (options.slow_worker) set_slow_worker(*options.slow_worker, c);
  if (options.cost_rounds) c.cost_rounds = parse_rounds(*options.cost_rounds);
  validate(c);
  if (c.auto_workers) allow_most_threads(c);
  warn_of_thread_pools(c);
  warn_of_too_few_evaluations(c);
  c.checkpoint.stop_after_all = c.warmup_rounds + c.rounds_to_run();
  return c;
}

}  // namespace prl
