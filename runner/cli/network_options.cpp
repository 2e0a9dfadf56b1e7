// Gives a run the module that --network names.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/network_setting.hpp"
#include "envs/external/python_module.hpp"
#include "runner/cli/configure_steps.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/module_choice.hpp"
#include "runner/config/observation_entries.hpp"
#include "runner/config/option_table.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/io/stored_module.hpp"

namespace prl {
namespace {

// Whether the option was given, and not merely to switch something off.
bool asks_for(const Settings& settings, const std::string& option) {
  const std::string text = settings.text(option);
  return settings.has(option) && text != "false" && (option != "--recurrent" || text != "none");
}

void refuse_own_layers(const Settings& settings) {
  for (const Option& option : train_options(Training::kNetwork).rows) {
    if (!is_setting_of_layers(option.setting()) && option.name != "--dueling") continue;
    require(!asks_for(settings, option.name),
            fmt::format("{} is for prl's own networks, and --network replaces them: omit it", option.name));
  }
}

void leave_out_layers(RunConfiguration& c) {
  NetworkSpec& network = c.network;
  require(!(network.sde || network.recurrent) || !c.checkpoint.resume.empty(),
          fmt::format("--preset {} has {}, which --network cannot have: give another --preset", c.preset,
                      network.sde ? "state-dependent exploration" : "an LSTM"));
  // Under gSDE this is the deviation of each feature's weight, which is far smaller than that of an action.
  if (network.sde && !asks_for(c.settings, "--initial-log-std")) network.initial_log_std = 0.0F;
  network.hidden.clear();
  network.policy_hidden.clear();
  network.value_hidden.clear();
  network.shared_trunk = true;
  network.sde = false;
  network.recurrent = false;
  if (auto* const dqn = std::get_if<DqnSetting>(&c.rule)) dqn->loss.dueling = false;
}

// Returns the columns that hold integers and masks, and turns normalisation off if no others are left.
std::vector<ColumnRange> limit_normalisation(const std::string& parts, const std::optional<StoredModule>& stored,
                                             RunConfiguration& c) {
  const std::vector<ObservationEntry> entries = entries_of_vector(parts, c.network);
  std::vector<ColumnRange> raw_columns;
  std::vector<std::string> raw_names;
  for (const ObservationEntry& entry : entries) {
    if (entry.real_valued) continue;
    raw_columns.push_back(entry.columns);
    raw_names.push_back(entry.name);
  }
  const bool has_real_values = raw_columns.size() < entries.size();
  if (!c.network.normalise_observations || (has_real_values && raw_columns.empty())) return {};
  const bool asked = asks_for(c.settings, "--normalise-observations");
  if (stored && stored->normalises_observations) {
    if (stored->description.raw_columns.empty() && !raw_columns.empty()) {
      c.warnings.push_back(
          fmt::format("{} was trained with normalised integers or masks ({}), and this run keeps that: train anew if "
                      "the module needs their values",
                      stored->source, fmt::join(raw_names, ", ")));
    }
  } else if (!has_real_values) {
    require(!asked,
            "a module gets integers, masks and images as they are: give --normalise-observations false and scale them "
            "in the module, or declare a Box of floats");
    c.network.normalise_observations = false;
  } else if (stored && !asked) {
    // The stored weights expect raw observations, whatever the preset says.
    c.network.normalise_observations = false;
    c.warnings.push_back(fmt::format("observations are not normalised, since {} was trained without", stored->source));
  }
  if (!c.network.normalise_observations) raw_columns.clear();
  return raw_columns;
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

}  // namespace

void check_module_options(const RunConfiguration& c) {
  validate_module_choice(c.module);
  if (c.module.name.empty()) return;
  const std::string_view reason = descriptor_of(c.rule).capabilities.why_not_module;
  require(reason.empty(),
          fmt::format("there is no {} with --network: {}; give --algorithm ppo, a2c, vtrace, reinforce or dqn, or {}",
                      c.algorithm(), reason, kMeasureOwnTrainer));
  require(c.collect != CollectMode::kGpu,
          "--collect gpu compiles prl's own network into a kernel: with --network give --collect serial, threads, "
          "processes or mpi");
}

void take_module(RunConfiguration& c) {
  if (c.module.name.empty()) return;
  refuse_own_layers(c.settings);
  const EnvironmentInfo info = environment_of(c).info();
  require(info.agents == 0,
          fmt::format("{} is a multi-agent environment, and --network is for one agent: omit it, or {}", c.environment,
                      kMeasureOwnTrainer));
  const std::string_view reason = why_not(c.algorithm(), c.network.action_kind);
  require(reason.empty(), fmt::format("there is no {} on {}: {}; give --algorithm ppo, or {}", c.algorithm(),
                                      c.environment, reason, kMeasureOwnTrainer));
  leave_out_layers(c);
  const std::optional<StoredModule> stored = stored_module_of(c);
  const std::vector<ColumnRange> raw_columns = limit_normalisation(info.observation_parts, stored, c);
  const ModulePurpose purpose{.observation_parts = info.observation_parts,
                              .action_space = info.action_space,
                              .action_values = !samples_actions(c),
                              .environments = c.environments,
                              .exact = !c.mode.asynchronous,
                              .seed = c.seed,
                              .stored = stored ? &stored->description : nullptr,
                              .source = stored ? stored->source : "",
                              .raw_columns = raw_columns,
                              .initial_policy = stored ? stored->parameters : std::span<const float>(),
                              .continues_run = stored && stored->parameters.empty(),
                              .warnings = &c.warnings};
  c.network.module = open_module(c.module, c.environment_options, c.network, purpose);
  if (!stored) require_same_constants_in_actors(c);
  require(c.balance == Balance::kNone || c.network.module->exact() || !purpose.exact,
          "--balance moves environments by their speed, and this module's bits depend on its batch, so the run would "
          "not repeat: omit --balance");
}

}  // namespace prl
