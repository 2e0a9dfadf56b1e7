#include "runner/config/module_choice.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "envs/external/python_module.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/module_tensors.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/process/interrupt.hpp"

namespace prl {
namespace {

constexpr int kMostNetworkThreads = 1024;

// Files without a probe were saved after a weaker trial. They must still open, so the trial only warns of its faults.
bool is_lenient(const ModulePurpose& purpose) {
  return purpose.stored != nullptr && purpose.stored->probe.empty() && purpose.initial_policy.empty();
}

// The spaces have the keys of a policy file's header, so that python/prl/env_host/network/spaces.py reads both.
std::string module_request(const ModuleDescription& named, int threads, const NetworkSpec& network,
                           const ModulePurpose& purpose, const char* device) {
  nlohmann::json request = {{"callable", named.name},
                            {"arguments", named.arguments},
                            {"seed", named.seed},
                            {"threads", threads},
                            {"device", device},
                            {"environments", purpose.environments},
                            // Several threads divide a block's rows, and need not treat them alike.
                            {"exact", purpose.exact && threads == 1},
                            {"observation_size", network.observation_size},
                            {"image_shape", network.image.shape},
                            {"head_size", network.head_size},
                            {"discrete", network.action_kind != ActionKind::kContinuous},
                            {"action_counts", network.action_counts},
                            {"action_values", purpose.action_values}};
  if (!network.action_low.empty()) request["action_bounds"] = {network.action_low, network.action_high};
  if (!purpose.observation_parts.empty())
    request["observation_parts"] = nlohmann::json::parse(purpose.observation_parts);
  if (!purpose.action_space.empty()) request["action_space"] = nlohmann::json::parse(purpose.action_space);
  if (is_lenient(purpose)) request["lenient"] = true;
  return request.dump(-1, ' ', true);
}

void adopt_stored_constants(PythonModule& module, const ModulePurpose& purpose) {
  const ModuleDescription& stored = *purpose.stored;
  const bool starts_anew = !purpose.initial_policy.empty();
  require_same_tensors(stored, module.description(), purpose.source, starts_anew);
  module.adopt_constants(starts_anew
                             ? rearranged_tensors(stored, purpose.initial_policy, module.description()).constants
                             : stored.constants);
}

// A policy may be meant for another network, but a resumed run would overwrite its files with a ruined one.
void report_other_outputs(const std::string& name, const ModulePurpose& purpose) {
  const std::string text = fmt::format(
      "{}: the network {} computes something else than it did when the file was saved: check whether its code, its "
      "arguments or what it imports have changed",
      purpose.source, name);
  require(!purpose.continues_run, text + "; to train a changed network, start a new run with --initial-policy");
  if (purpose.warnings != nullptr) purpose.warnings->push_back(text);
}

}  // namespace

void validate_module_choice(const ModuleChoice& choice) {
  if (choice.name.empty()) {
    require(choice.arguments.empty() && choice.threads == 1,
            "--network-arg and --network-threads are for a PyTorch module: give --network py:FILE:CALLABLE");
    return;
  }
  require_utf8("--network or --network-arg", choice.name, choice.arguments);
  const std::size_t last_colon = choice.name.rfind(':');
  require(
      choice.name.starts_with("py:") && last_colon > 3 && last_colon + 1 < choice.name.size(),
      fmt::format("--network '{}' is not py:FILE_OR_MODULE:CALLABLE: give one like py:my_net.py:make", choice.name));
  require(
      choice.threads >= 1 && choice.threads <= kMostNetworkThreads,
      fmt::format("--network-threads is {}: give a whole number from 1 to {}", choice.threads, kMostNetworkThreads));
}

std::shared_ptr<const NetworkModule> open_module(const ModuleChoice& choice, const EnvironmentOptions& options,
                                                 const NetworkSpec& network, const ModulePurpose& purpose) {
  ModuleDescription named;
  named.name = choice.name;
  named.arguments = sorted_keywords(kNetworkArgument, choice.arguments);
  // A factory may draw tensors that it does not register, which only the same seed gives again.
  named.seed = purpose.stored != nullptr ? purpose.stored->seed : purpose.seed;
  named.raw_columns = purpose.stored != nullptr ? purpose.stored->raw_columns : purpose.raw_columns;
  const ModuleSetting setting{
      .interpreter = {.name = choice.name, .python = options.python, .timeout_seconds = options.timeout_seconds},
      .request = module_request(named, choice.threads, network, purpose, "cpu"),
      .observation_size = network.observation_size,
      .head_size = network.head_size,
      .has_values = !purpose.action_values,
      .gpu_request = module_request(named, choice.threads, network, purpose, "cuda")};
  std::shared_ptr<PythonModule> module;
  try {
    module = PythonModule::open(std::move(named), setting, stop_requested());
    if (purpose.stored != nullptr) adopt_stored_constants(*module, purpose);
    if (module->take_probe(purpose.stored)) report_other_outputs(choice.name, purpose);
  } catch (const ModuleError& error) {
    throw UnusableEnvironment(fmt::format("--network {}: {}", choice.name, error.what()));
  }
  // The trial's warnings are advice for training, unless they stand for a refusal.
  const bool trains = purpose.stored == nullptr || purpose.continues_run || !purpose.initial_policy.empty();
  if (purpose.warnings == nullptr || !(trains || is_lenient(purpose))) return module;
  for (const std::string& warning : module->findings().warnings) {
    purpose.warnings->push_back(fmt::format("--network {}: {}", choice.name, warning));
  }
  return module;
}

void close_interpreters(const NetworkSpec& network) {
  if (const PythonModule* const module = python_module_of(network)) module->interpreters().resize(0);
}

}  // namespace prl
