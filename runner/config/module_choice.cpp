#include "runner/config/module_choice.hpp"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "envs/external/python_module.hpp"
#include "runner/config/keyword_arguments.hpp"
#include "runner/config/validation_parts.hpp"
#include "runner/process/interrupt.hpp"

namespace prl {
namespace {

constexpr int kMostNetworkThreads = 1024;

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
  return request.dump(-1, ' ', true);
}

std::string tensor_in_words(const nlohmann::json& entries, std::size_t index) {
  if (index >= entries.size() || !entries.at(index).is_object()) return "no further tensor";
  const auto property = [&entry = entries.at(index)](const char* name) { return entry.value(name, nlohmann::json()); };
  return fmt::format("{} {} of shape {}{}", property("trainable") == true ? "the trainable" : "the constant",
                     property("name").dump(), property("shape").dump(),
                     property("tied_to").is_null() ? "" : " tied to " + property("tied_to").dump());
}

void require_same_tensors(const ModuleDescription& stored, const ModuleDescription& built, const std::string& source) {
  const nlohmann::json of_file = nlohmann::json::parse(stored.entries);
  const nlohmann::json of_module = nlohmann::json::parse(built.entries);
  if (of_file == of_module && stored.parameter_count == built.parameter_count) return;
  const auto first = static_cast<std::size_t>(
      std::mismatch(of_file.begin(), of_file.end(), of_module.begin(), of_module.end()).first - of_file.begin());
  throw UsageError(
      fmt::format("{} has {}, where {} has {}: give the --network and --network-arg that it was trained with, and "
                  "check whether the module's code has changed",
                  source, tensor_in_words(of_file, first), built.name, tensor_in_words(of_module, first)));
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
  } catch (const ModuleError& error) {
    throw UnusableEnvironment(fmt::format("--network {}: {}", choice.name, error.what()));
  }
  if (purpose.stored != nullptr) {
    require_same_tensors(*purpose.stored, module->description(), purpose.source);
    module->adopt_constants(purpose.stored->constants);
  }
  return module;
}

void close_interpreters(const NetworkSpec& network) {
  if (const PythonModule* const module = python_module_of(network)) module->interpreters().resize(0);
}

}  // namespace prl
