#include "runner/io/stored_module.hpp"

#include <fmt/format.h>

#include <span>
#include <string_view>

#include "core/numerics/digest.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/io/policy_file.hpp"
#include "runner/io/redaction.hpp"

namespace prl {
namespace {

constexpr const char* kKeptConstants = "module constants";

std::optional<StoredModule> module_of_checkpoint(const CheckpointFile& file) {
  std::optional<StoredModule> stored;
  file.read_header([&](const Json& header) {
    if (!header.contains("network")) return;
    const bool normalises = header.at("settings").value("/hyperparameters/normalise_observations", false);
    stored = {file.source(), stored_module_from(header.at("network")), normalises};
  });
  if (!stored) return stored;
  std::string& constants = stored->description.constants;
  const std::size_t bytes = file.size_of(kKeptConstants);
  if (static_cast<double>(bytes) > memory_bytes()) file.refuse("is larger than this machine's memory");
  constants.resize(bytes);
  RunState state;
  state.add(kKeptConstants, std::span(constants));
  file.restore(state);
  return stored;
}

std::optional<StoredModule> module_of_policy(const std::string& path, const Policy& policy) {
  if (policy.network.module == nullptr) return std::nullopt;
  return StoredModule{fmt::format("--initial-policy {}", path), policy.network.module->description(),
                      policy.network.normalise_observations, policy.parameters};
}

}  // namespace

std::string digest_of_constants(const std::string& constants) {
  const std::string_view bytes = constants;
  return digest_of_bytes({&bytes, 1});
}

Json stored_module_json(const ModuleDescription& module) {
  return {{"callable", redacted(module.name)},
          {"arguments", redacted(module.arguments)},
          {"seed", module.seed},
          {"raw_columns", module.raw_columns},
          {"parameters", module.parameter_count},
          {"constant_bytes", module.constants.size()},
          {"constants_checksum", digest_of_constants(module.constants)},
          {"probe", module.probe.empty() ? Json() : Json::parse(module.probe)},
          {"state", Json::parse(module.entries)}};
}

ModuleDescription stored_module_from(const Json& network) {
  ModuleDescription module;
  module.name = network.at("callable").get<std::string>();
  module.arguments = network.at("arguments").get<std::vector<std::string>>();
  module.seed = network.at("seed").get<std::uint64_t>();
  module.raw_columns = network.value("raw_columns", std::vector<ColumnRange>());
  module.parameter_count = network.at("parameters").get<std::size_t>();
  module.entries = Json(network.at("state").get<std::vector<Json>>()).dump();
  if (const Json probe = network.value("probe", Json()); !probe.is_null()) module.probe = probe.dump();
  return module;
}

void add_module(const ModuleDescription& module, Json& header, RunState& state) {
  header["network"] = stored_module_json(module);
  // A checkpoint that is being written only reads its pieces.
  state.add(kKeptConstants, std::span(const_cast<char*>(module.constants.data()), module.constants.size()));
}

std::optional<StoredModule> stored_module_of(const RunConfiguration& c) {
  const Settings& settings = c.settings;
  if (settings.learner != nullptr) return module_of_checkpoint(*settings.learner);
  if (settings.resumed != nullptr) return module_of_checkpoint(*settings.resumed);
  if (settings.initial_policy != nullptr) return module_of_policy(c.initial_policy, *settings.initial_policy);
  return std::nullopt;
}

}  // namespace prl
