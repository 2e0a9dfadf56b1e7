#include "benchmarks/micro/support/preset_network.hpp"

#include <map>
#include <stdexcept>
#include <string>
#include <utility>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/initialisation.hpp"
#include "envs/external/python_backend.hpp"
#include "envs/multi_agent/simple_spread.hpp"
#include "envs/runtime/simulator_entry.hpp"

namespace prl {
namespace {

const EnvironmentEntry& known_environment(std::string_view name) {
  static const std::atomic<bool> never(false);
  if (is_python_environment(name)) {
    static std::map<std::string, std::shared_ptr<const EnvironmentEntry>> entries;
    const PythonRequest request{.name = std::string(name), .masks = "auto"};
    return *entries.try_emplace(request.name, make_simulator_entry(python_backend(request, never), never))
                .first->second;
  }
  if (name == SimpleSpread::kName) {
    static const auto world = make_simulator_entry(simple_spread_backend(), never);
    return *world;
  }
  const EnvironmentEntry* entry = find_environment(name);
  if (entry == nullptr) throw std::invalid_argument("there is no environment '" + std::string(name) + "'");
  return *entry;
}

RulePreset known_preset(std::string_view name, std::string_view environment, std::string_view rule) {
  for (RulePreset& preset : presets_of(rule, environment)) {
    if (preset.name == name) return std::move(preset);
  }
  throw std::invalid_argument("there is no preset '" + std::string(name) + "'");
}

}  // namespace

std::string example_environment(std::string_view rule) {
  if (descriptor_of(default_setting(rule)).capabilities.multi_agent) return std::string(SimpleSpread::kName);
  return why_not(rule, ActionKind::kDiscrete).empty() ? "CartPole-v1" : "Pendulum-v1";
}

RulePreset preset_for(std::string_view preset_name, std::string_view environment_name, std::string_view rule) {
  const EnvironmentInfo info = known_environment(environment_name).info();
  RulePreset preset = known_preset(preset_name, environment_name, rule);
  preset.network = info.fitted(preset.network);
  if (const auto fit = descriptor_of(preset.setting).fit_network) fit(preset.setting, preset.network);
  return preset;
}

PresetNetwork make_preset_network(std::string_view preset_name, std::string_view environment_name, std::uint64_t seed,
                                  std::string_view rule) {
  RulePreset preset = preset_for(preset_name, environment_name, rule);
  NetworkLayout layout(preset.network);
  AlignedBuffer<float> parameters(layout.parameter_count);
  initialise_parameters(layout, seed, parameters.span());
  return {std::move(preset), &known_environment(environment_name), std::move(layout), std::move(parameters)};
}

}  // namespace prl
