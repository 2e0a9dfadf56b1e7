#include "runner/cli/configure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/network_setting.hpp"
#include "envs/external/python_request.hpp"
#include "parallel/transport/mpi/mpi_spawner.hpp"
#include "parallel/transport/usable_cores.hpp"
#include "runner/cli/auto_workers.hpp"
#include "runner/cli/configure_steps.hpp"
#include "runner/cli/train_request.hpp"
#include "runner/config/policy_lag.hpp"
#include "runner/config/sb3_keywords.hpp"
#include "runner/config/spelling.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/io/trained_space.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {
namespace {

constexpr long kMostStepsOfRound = 1'000'000'000;

// A name of --algorithm that stands for an algorithm in an asynchronous mode.
struct Shorthand {
  const char* name;
  const char* algorithm;
  const char* preset;
  const char* agreement;
};

constexpr std::array kShorthands = {Shorthand{"a3c", "a2c", "default", "hogwild"},
                                    Shorthand{"impala", "vtrace", "default", "none"},
                                    Shorthand{"ape-x", "dqn", "apex-default", "none"}};

// The names of sb3-contrib's variants of PPO.
constexpr const char* kRecurrentPpo = "recurrent-ppo";
constexpr const char* kMaskablePpo = "maskable-ppo";

void expand_shorthand(Settings& settings) {
  settings.imply("--algorithm", "ppo");
  const std::string algorithm = settings.text("--algorithm");
  if (algorithm == kRecurrentPpo) settings.imply("--policy", "MlpLstmPolicy");
  if (settings.has("--policy") || algorithm == kMaskablePpo) settings.imply("--preset", "sb3-defaults");
  if (algorithm == kRecurrentPpo || algorithm == kMaskablePpo) settings.set("--algorithm", "ppo");
  for (const Shorthand& shorthand : kShorthands) {
    if (algorithm != shorthand.name) continue;
    settings.set("--algorithm", shorthand.algorithm);
    if (!settings.given("--preset")) settings.set("--preset", shorthand.preset, Source::kImplied);
    settings.imply("--env", "CartPole-v1");
    settings.imply("--collect", "threads");
    settings.imply("--workers", 2);
    settings.imply("--schedule", "async");
    settings.imply("--agreement", shorthand.agreement);
    require(settings.text("--schedule") == "async" && settings.text("--agreement") == shorthand.agreement,
            fmt::format("--algorithm {} means --schedule async --agreement {}: for another mode give --algorithm {}",
                        shorthand.name, shorthand.agreement, shorthand.algorithm));
  }
}

void require_images(const RunConfiguration& c) {
  if (descriptor_of(c.rule).capabilities.images) return;
  throw UsageError(
      fmt::format("{} gives images, and {} has no convolutional network: give --algorithm ppo, a2c, vtrace or "
                  "dqn, or flatten them with --images none or FlattenObservation, or {}",
                  c.environment, c.algorithm(), kMeasureOwnTrainer));
}

// Sets --backpropagation, so that the record says what computed the gradients.
void choose_backpropagation(RunConfiguration& c, Backpropagation kind) {
  const auto index = static_cast<std::size_t>(kind);
  for (const SettingField& field : fields_of(c.rule)) {
    if (field.name != "backpropagation") continue;
    const auto& choice = std::get<ChoiceField>(field.value);
    const bool is_typed = c.settings.given("--backpropagation") && c.checkpoint.resume.empty();
    if (is_typed && choice.index() != index) {
      throw UsageError(
          "--backpropagation flat has its layers and convolutions only on the CPU: omit it, or --device cuda");
    }
    choice.choose(index);
  }
}

// Several presets come from programs with a single environment, which no parallel mode could run.
void give_each_worker_an_environment(RunConfiguration& c) {
  if (c.environments != 1 || c.workers <= 1) return;
  c.environments = c.workers;
  c.warnings.push_back(fmt::format(
      "--preset {} has one environment, so the run takes one for each of its {} workers: give --envs to choose",
      c.preset, c.workers));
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
  if (c.settings.resumed == nullptr) return false;
  bool keeps_rounds = false;
  c.settings.resumed->read_header([&](const Json& header) {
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
void set_length(RulePreset preset, const EnvironmentInfo& info, RunConfiguration& c) {
  if (c.episodes_per_round() > 0 && c.settings.has("--steps-per-round")) {
    throw UsageError(fmt::format(
        "--steps-per-round is no setting of {}, whose rounds are whole episodes: give --episodes", c.algorithm()));
  }
  if (c.episodes_per_round() > 0 && info.time_limit == 0) {
    throw UsageError(fmt::format("{} collects whole episodes, and {} declares no time limit: give --max-episode-steps",
                                 c.algorithm(), c.environment));
  }
  preset.setting = c.rule;
  // A table's round is rounded up to whole steps, so that any number of environments will do.
  if (c.environment_options.table && c.environments > 0) {
    preset.steps_per_round = ((preset.steps_per_round - 1) / c.environments + 1) * c.environments;
  }
  // A preset may have rounds of a single step.
  preset.steps_per_round = c.settings.get<int>("--steps-per-round")
                               .value_or(preset.environments > 0 ? std::max(preset.steps_per_round, c.environments)
                                                                 : preset.steps_per_round);
  if (preset.steps_per_round < 1) throw UsageError("--steps-per-round must be at least 1: give a positive number");
  const long steps = steps_per_round(preset, info);
  if (steps > kMostStepsOfRound) {
    throw UsageError(fmt::format("--episodes {} may take {} steps a round, more than {}: give fewer",
                                 c.episodes_per_round(), steps, kMostStepsOfRound));
  }
  c.steps_per_round = static_cast<int>(steps);
  const std::optional<long> rounds = c.settings.get<long>("--rounds");
  require(!rounds || !c.settings.has("--steps"), "--steps and --rounds both say how long the run is: give one of them");
  if (rounds) {
    const long most = kMostRunSteps / c.steps_per_round;
    require(*rounds <= most, fmt::format("--rounds is {}: give a whole number from 1 to {}", *rounds, most));
    c.rounds = *rounds;
    return;
  }
  const long all = c.settings.get<long>("--steps").value_or(preset.steps);
  require(all <= kMostRunSteps, fmt::format("--steps is {}: give a whole number from 1 to {}", all, kMostRunSteps));
  c.rounds = (all - 1) / c.steps_per_round + 1;
  if (c.episodes_per_round() > 0 && !resumes_counted_rounds(c)) set_step_budget(all, c);
}

void fit_network(RunConfiguration& c) {
  const auto fit = descriptor_of(c.rule).fit_network;
  // Validation says why an algorithm cannot take these actions.
  if (fit == nullptr || !why_not(c.algorithm(), c.network.action_kind).empty()) return;
  as_usage_error([&] { fit(c.rule, c.network); });
}

// Every setting of a resumed run counts as given, so only its first start names an ignored --trunk.
void warn_of_unused_layers(RunConfiguration& c) {
  const std::string trunk = c.checkpoint.resume.empty() ? c.settings.get<std::string>("--trunk").value_or("") : "";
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
std::string images_beside(const RunConfiguration& c) {
  const bool has_cnn = descriptor_of(c.rule).capabilities.images && !c.settings.get<bool>("--sde").value_or(false);
  if (!has_cnn) return "flat";
  return c.preset.ends_with("atari") ? "all" : "auto";
}

// Every rank describes the environment at the same time, and a spawned actor while others train.
int describing_index(const RunConfiguration& c) {
  if (c.spawn.place.empty()) return launched_rank();
  return kIndicesOfRun - 1 - static_cast<int>(parse_spawned_place(c.spawn.place).caller.place);
}

// Opens the environment as the files that the run starts from have seen it.
EnvironmentInfo open_environment_of_run(RunConfiguration& c) {
  EnvironmentOptions& options = c.environment_options;
  const std::string asked_images = options.images;
  const auto trained_spaces = trained_spaces_of(c);
  if (!trained_spaces.empty()) {
    const TrainedSpace& trained = trained_spaces.front().second;
    trained.impose_on(options);
    if (!c.settings.has("--instances-per-process")) options.instances_per_process = trained.instances_per_process;
  }
  if (asked_images != "auto") options.images = asked_images;
  if (options.images == "auto") options.images = images_beside(c);
  options.describing_index = describing_index(c);
  options.seed = c.seed;
  options.overlap = c.auto_workers;
  c.opened_environment = open_environment(c.environment, options);
  EnvironmentInfo info = c.opened_environment->info();
  c.warnings.insert(c.warnings.end(), info.warnings.begin(), info.warnings.end());
  for (const auto& [source, space] : trained_spaces) {
    std::ranges::copy(space.check(info, source), std::back_inserter(c.warnings));
  }
  if (info.image && c.module.name.empty()) require_images(c);
  return info;
}

void apply_hyperparameters(RunConfiguration& c) {
  std::vector<SettingField> fields = fields_of(c.rule);
  std::ranges::move(fields_of(c.network), std::back_inserter(fields));
  OptionList own;
  for (const SettingField& field : fields) own.add(option_name(field.name), value_of(field), "");
  for (const auto& [name, entry] : c.settings.entries) {
    const Option* const option = own.find(name);
    if (option == nullptr) {
      const Option* const of_other = train_options(Training::kNetwork).find(name);
      if (of_other == nullptr || !of_other->is_hyperparameter()) continue;
      throw UsageError(fmt::format("{} is no setting of {}: {}", name, c.algorithm(),
                                   suggestion(name, own.names(), "see prl train --help-all")));
    }
    try {
      option->value.set(name, entry.texts.back());
    } catch (const UsageError& error) {
      if (name != "--activation" && name != "--recurrent") throw;
      const char* const module = name == "--activation" ? "give a PyTorch module as --network, or " : "";
      throw UsageError(fmt::format("{} (for other layers, {}{})", error.what(), module, kMeasureOwnTrainer));
    }
  }
}

// Gives the configuration what the preset has and the settings lack.
void apply_preset(RulePreset& preset, const EnvironmentInfo& info, RunConfiguration& c) {
  c.preset = preset.name;
  preset.network = info.fitted(preset.network);
  c.network = preset.network;
  c.network.device = c.device == Device::kCuda && c.gpu_kernels == GpuKernels::kHost ? Device::kEmulated : c.device;
  // --device only chooses the GPU if that collects the rollouts.
  if (c.collect == CollectMode::kGpu) c.network.device = Device::kCpu;
  if (!c.environment_options.table) {
    translate_train_frequency(c);
    translate_sb3_options(preset, c);
  }
  if (!c.settings.has("--envs") && preset.environments > 0) {
    c.environments = preset.environments;
    give_each_worker_an_environment(c);
  }
  if (!c.settings.has("--stagger-resets")) c.stagger_resets = preset.stagger_resets;
  fit_default_sizes(preset, c);
  c.rule = preset.setting;
  apply_hyperparameters(c);
}

void plan_evaluations(const EnvironmentInfo& info, RunConfiguration& c) {
  EvaluationSetting& evaluation = c.evaluation;
  if (!c.settings.has("--evaluation-action") && is_atari_game(c.environment)) {
    evaluation.action = action_on_atari(samples_actions(c));
  }
  evaluation.of_agents = info.agents > 1 && is_python_environment(c.environment) && evaluation.every_rounds == 0 &&
                         !c.settings.written.contains("--final-episodes");
  // Each further thread would need its own interpreter for a PyTorch module, or its own buffers on the GPU.
  const bool own_cpu_policy = c.network.module == nullptr && (!info.image || c.network.device == Device::kCpu);
  evaluation.shared = own_cpu_policy && !c.settings.has("--evaluation-threads");
}

}  // namespace

std::vector<std::string> algorithm_names() {
  std::vector<std::string> names;
  for (const auto& name : rule_names()) names.emplace_back(name);
  for (const auto& name : tabular_rule_names()) names.emplace_back(name);
  for (const Shorthand& shorthand : kShorthands) names.emplace_back(shorthand.name);
  names.insert(names.end(), {kRecurrentPpo, kMaskablePpo});
  return names;
}

bool keeps_stored_settings(const Settings& settings) { return settings.resumed && !settings.has("--learner-from"); }

const CheckpointFile* starting_checkpoint(const Settings& settings) {
  return settings.resumed ? settings.resumed.get() : settings.learner.get();
}

long steps_per_round(const RulePreset& preset, const EnvironmentInfo& environment) {
  const long episodes = needs_of(preset.setting).episodes;
  return episodes > 0 ? episodes * environment.time_limit : preset.steps_per_round;
}

RunConfiguration configuration_as_given(Settings settings) {
  expand_shorthand(settings);
  const std::string algorithm = settings.text("--algorithm");
  if (std::ranges::count(algorithm_names(), algorithm) == 0) throw UsageError(unknown_algorithm(algorithm));
  RunConfiguration c = default_configuration(algorithm);
  options_of(c).apply(settings);
  if (c.workers > 1 && !settings.has("--collect")) c.collect = CollectMode::kThreads;
  c.environment_options.table = is_table_algorithm(algorithm);
  c.settings = std::move(settings);
  c.mode = mode_of(c);
  return c;
}

RunConfiguration configure(const Settings& settings, const std::string& actor_place) {
  RunConfiguration c = configuration_as_given(settings);
  c.spawn.place = actor_place;
  const bool is_table = c.environment_options.table;
  require(
      c.preset != "sb3-defaults" || settings.has("--preset") || find_sb3_keyword(c.algorithm(), "policy") != nullptr,
      fmt::format("--policy takes the defaults of Stable-Baselines3, which has no {}: omit it, or give a --preset",
                  c.algorithm()));
  require(c.outputs.best_policy.empty() || c.evaluation.every_rounds > 0 || c.evaluation.final_episodes > 0,
          "--save-best-policy needs evaluations: give --evaluate-every");
  if (is_table) prepare_table_from_rollouts(c);
  if (c.auto_workers) check_auto_workers(c);
  check_module_options(c);

  const EnvironmentInfo info = open_environment_of_run(c);
  RulePreset preset = choose_preset(info, c);
  apply_preset(preset, info, c);
  if (c.network.device != Device::kCpu) {
    choose_backpropagation(c, Backpropagation::kAutograd);
  } else if (c.network.sde && !c.checkpoint.resume.empty()) {
    // A GPU's checkpoint names autograd, which has no gSDE on the CPU.
    choose_backpropagation(c, Backpropagation::kFlat);
  }
  fit_network(c);
  rescale_actions_if_needed(c);
  take_module(c);
  warn_of_unused_layers(c);
  warn_of_unused_inputs(settings, info, c);
  plan_evaluations(info, c);

  set_length(preset, info, c);
  if (is_table) {
    evaluate_table_for_target(c);
  } else {
    apply_cleanrl_options(preset, c);
  }
  c.learner_threads = c.mode.learner_threads;
  if (!c.settings.has("--shards")) c.shards = c.mode.default_shards;
  c.mode = mode_of(c);  // it also depends on the preset, the network and the learner threads
  // A checkpoint from before --lag-correction existed does not name it, and resumes without one.
  if (!c.settings.has("--lag-correction") && !keeps_stored_settings(c.settings)) correct_policy_lag(c);
  validate(c);

  if (c.auto_workers) {
    allow_most_threads(c);
    c.mode = mode_of(c);
  }
  warn_of_thread_pools(c);
  warn_of_too_few_evaluations(c);
  c.checkpoint.stop_after_all = c.warmup_rounds + c.rounds_to_run();
  return c;
}

}  // namespace prl
