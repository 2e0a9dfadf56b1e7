#include "runner/cli/network_options.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <string>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/network_setting.hpp"
#include "envs/external/python_module.hpp"
#include "runner/cli/add_option.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/module_choice.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/stored_module.hpp"

namespace prl {
namespace {

// Whether the setting was given, and not merely to switch something off.
bool asks_for(const TrainOptions& options, const std::string& name) {
  const auto found = options.settings.find(name);
  if (found == options.settings.end()) return false;
  if (const auto* truth = std::get_if<std::optional<bool>>(&found->second)) return truth->value_or(false);
  const auto* text = std::get_if<std::optional<std::string>>(&found->second);
  if (text != nullptr && name == "recurrent") return text->value_or("none") != "none";
  return std::visit([](const auto& value) { return value.has_value(); }, found->second);
}

void refuse_own_layers(const TrainOptions& options) {
  for (const auto& setting : options.settings) {
    const std::string& name = setting.first;
    require(!(is_setting_of_layers(name) || name == "dueling") || !asks_for(options, name),
            fmt::format("{} is for prl's own networks, and --network replaces them: omit it", option_name(name)));
  }
}

void leave_out_layers(RunConfiguration& c) {
  NetworkSpec& network = c.network;
  if (network.sde || network.recurrent) {
    c.warnings.push_back(fmt::format("--preset {} has {}, which is left out with --network", c.preset,
                                     network.sde ? "state-dependent exploration" : "an LSTM"));
  }
  network.hidden.clear();
  network.policy_hidden.clear();
  network.value_hidden.clear();
  network.shared_trunk = true;
  network.sde = false;
  network.recurrent = false;
  if (auto* const dqn = std::get_if<DqnSetting>(&c.rule)) dqn->loss.dueling = false;
}

// The module gets a Discrete value as an integer, which cannot be read from its normalised one-hot code.
void keep_discrete_values_raw(const TrainOptions& options, const std::string& parts, RunConfiguration& c) {
  if (!c.network.normalise_observations || parts.empty()) return;
  const auto is_discrete = [](const Json& part) { return part.at("kind") == "one_hot"; };
  const Json parsed_parts = Json::parse(parts);
  if (std::none_of(parsed_parts.begin(), parsed_parts.end(), is_discrete)) return;
  require(!asks_for(options, "normalise_observations"),
          "a module gets Discrete observations as integers, which cannot be normalised: give "
          "--normalise-observations false");
  c.network.normalise_observations = false;
}

// Spawned actors build the module by themselves, and no message brings them the learner's constants.
void require_same_constants_in_actors(const RunConfiguration& c) {
  const PythonModule& module = *python_module_of(c.network);
  if (!c.spawn.actors || !c.spawn.place.empty() || module.description().constants.empty()) return;
  try {
    require(module.builds_same_constants(),
            fmt::format("--spawn-actors: the frozen parameters or buffers of {} differ each time that it is made: draw "
                        "them from PyTorch's global generator, which prl seeds",
                        c.module.name));
  } catch (const ModuleError& error) {
    throw UnusableEnvironment(fmt::format("--network {}: {}", c.module.name, error.what()));
  }
}

// The warnings follow the lines that parse_module() reads.
void take_warnings_of_module(RunConfiguration& c) {
  constexpr int kLinesOfDescription = 3;
  std::istringstream lines(python_module_of(c.network)->findings().text);
  std::string line;
  for (int number = 0; std::getline(lines, line); ++number) {
    if (number >= kLinesOfDescription) c.warnings.push_back(fmt::format("--network {}: {}", c.module.name, line));
  }
}

}  // namespace

void add_network_options(CLI::App& command, ModuleChoice& choice) {
  add_value(command, "--network", choice.name, "NAME", "your own PyTorch module, as py:FILE:CALLABLE");
  const auto assign = [&choice](const CLI::results_t& given) {
    choice.arguments = given;
    return true;
  };
  command.add_option(kNetworkArgument, assign, "keyword argument of that callable")
      ->type_name("KEY=VALUE")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  add_value(command, "--network-threads", choice.threads, "N",
            "PyTorch's threads in each worker; above 1, modes are not bitwise identical");
}

void check_module_options(const TrainOptions& options) {
  const RunConfiguration& c = options.base;
  validate_module_choice(c.module);
  if (c.module.name.empty()) return;
  const std::string_view reason = descriptor_of(default_setting(options.algorithm)).capabilities.why_not_module;
  require(reason.empty(),
          fmt::format("there is no {} with --network: {}; give --algorithm ppo, a2c, vtrace, reinforce or dqn",
                      options.algorithm, reason));
  require(c.collect != CollectMode::kGpu,
          "--collect gpu compiles prl's own network into a kernel: with --network give --collect serial, threads, "
          "processes or mpi");
}

void take_module(const TrainOptions& options, RunConfiguration& c) {
  if (c.module.name.empty()) return;
  refuse_own_layers(options);
  const EnvironmentInfo info = environment_of(c).info();
  require(info.agents == 0,
          fmt::format("{} is a multi-agent environment, and --network is for one agent: omit it", c.environment));
  const std::string_view reason = why_not(c.algorithm(), c.network.action_kind);
  require(reason.empty(), fmt::format("there is no {} on {}: {}", c.algorithm(), c.environment, reason));
  leave_out_layers(c);
  keep_discrete_values_raw(options, info.observation_parts, c);
  const std::optional<StoredModule> stored = stored_module_of(c);
  const ModulePurpose purpose{.observation_parts = info.observation_parts,
                              .action_space = info.action_space,
                              .action_values = !samples_actions(c),
                              .environments = c.environments,
                              .exact = !mode_of(c).asynchronous,
                              .seed = c.seed,
                              .stored = stored ? &stored->description : nullptr,
                              .source = stored ? stored->source : ""};
  c.network.module = open_module(c.module, c.environment_options, c.network, purpose);
  take_warnings_of_module(c);
  if (!stored) require_same_constants_in_actors(c);
  require(c.balance == Balance::kNone || c.network.module->exact() || !purpose.exact,
          "--balance moves environments by their speed, and this module's bits depend on its batch, so the run would "
          "not repeat: omit --balance");
}

}  // namespace prl
