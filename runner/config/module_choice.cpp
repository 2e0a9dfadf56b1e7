#include "runner/config/module_choice.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>

#include "envs/external/python_module.hpp"
#include "runner/config/keyword_arguments.hpp"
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

std::string tensor_in_words(const nlohmann::json& entries, std::size_t index) {
  if (index >= entries.size() || !entries.at(index).is_object()) return "no further tensor";
  const auto property = [&entry = entries.at(index)](const char* name) { return entry.value(name, nlohmann::json()); };
  return fmt::format("{} {} of shape {} and type {}{}",
                     property("trainable") == true ? "the trainable" : "the constant", property("name").dump(),
                     property("shape").dump(), property("dtype").dump(),
                     property("tied_to").is_null() ? "" : " tied to " + property("tied_to").dump());
}

bool same_but_for_place(nlohmann::json of_file, const nlohmann::json& of_module) {
  if (!of_file.is_object()) return false;
  for (const char* const key : {"trainable", "offset"}) {
    if (of_file[key].type() == of_module.at(key).type()) of_file[key] = of_module.at(key);
  }
  return of_file == of_module;
}

// The bytes of each entry that is not tied. A constant ends where the next one begins.
std::vector<std::string_view> bytes_of_tensors(const ModuleDescription& stored, std::span<const float> parameters) {
  const nlohmann::json entries = nlohmann::json::parse(stored.entries);
  const std::string_view trainable(reinterpret_cast<const char*>(parameters.data()), parameters.size_bytes());
  std::string_view constants = stored.constants;
  std::vector<std::string_view> tensors(entries.size());
  for (std::size_t i = entries.size(); i-- > 0;) {
    const nlohmann::json& entry = entries.at(i);
    if (entry.contains("tied_to")) continue;
    const auto offset = entry.at("offset").get<std::size_t>();
    const bool is_trainable = entry.at("trainable").get<bool>();
    require(offset <= (is_trainable ? parameters.size() : constants.size()),
            "the policy is damaged: a tensor lies outside the file");
    if (is_trainable) {
      std::size_t bytes = sizeof(float);
      for (const nlohmann::json& length : entry.at("shape")) bytes *= length.get<std::size_t>();
      tensors[i] = trainable.substr(offset * sizeof(float), bytes);
    } else {
      tensors[i] = constants.substr(offset);
      constants = constants.substr(0, offset);
    }
  }
  return tensors;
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

void require_same_tensors(const ModuleDescription& stored, const ModuleDescription& built, const std::string& source,
                          bool may_refreeze) {
  const auto of_file = nlohmann::json::parse(stored.entries).get<std::vector<nlohmann::json>>();
  const auto of_module = nlohmann::json::parse(built.entries).get<std::vector<nlohmann::json>>();
  if (of_file == of_module && stored.parameter_count == built.parameter_count) return;
  const bool refrozen = of_file != of_module && std::ranges::equal(of_file, of_module, same_but_for_place);
  if (refrozen && may_refreeze) return;
  const auto differing = refrozen ? std::ranges::mismatch(of_file, of_module).in1
                                  : std::ranges::mismatch(of_file, of_module, same_but_for_place).in1;
  const auto first = static_cast<std::size_t>(differing - of_file.begin());
  throw UsageError(
      fmt::format("{} has {}, where {} has {}: give the --network and --network-arg that it was trained with, {}",
                  source, tensor_in_words(of_file, first), built.name, tensor_in_words(of_module, first),
                  refrozen ? "or freeze and release layers in a new run with --initial-policy"
                           : "and check whether the module's code has changed"));
}

ModuleTensors rearranged_tensors(const ModuleDescription& stored, std::span<const float> parameters,
                                 const ModuleDescription& built) {
  const std::vector<std::string_view> tensors = bytes_of_tensors(stored, parameters);
  const nlohmann::json entries = nlohmann::json::parse(built.entries);
  ModuleTensors placed{std::vector<float>(built.parameter_count), ""};
  for (std::size_t i = 0; i < tensors.size(); ++i) {
    if (!entries.at(i).at("trainable").get<bool>()) {
      placed.constants += tensors[i];
    } else if (!tensors[i].empty()) {
      const std::span<float> rest = std::span(placed.parameters).subspan(entries.at(i).at("offset").get<std::size_t>());
      require(tensors[i].size() <= rest.size_bytes(), "the policy is damaged: a tensor is larger than its shape");
      std::memcpy(rest.data(), tensors[i].data(), tensors[i].size());
    }
  }
  return placed;
}

std::string names_of_constants(const ModuleDescription& module) {
  constexpr std::size_t kMostNames = 6;
  std::vector<std::string> names;
  for (const nlohmann::json& entry : nlohmann::json::parse(module.entries)) {
    if (!entry.at("trainable").get<bool>()) names.push_back(entry.at("name").get<std::string>());
  }
  if (names.size() <= kMostNames) return fmt::format("{}", fmt::join(names, ", "));
  return fmt::format("{} and {} more", fmt::join(std::span(names).first(kMostNames), ", "), names.size() - kMostNames);
}

}  // namespace prl
