// Reads the presets from the TOML files of this folder, which the build embeds.
//
// An algorithm's file is named after it, and lists its presets with the default first. A preset has these keys:
//
//   name, description   as `prl list` shows them
//   base                another preset, which gives what this one omits; otherwise the algorithm's defaults do
//   caveat              the warning for an environment that has no table under `on`
//   steps, envs, steps_per_round, stagger_resets, and any hyperparameter   as the options of `prl train`
//   continuous          a table of the keys that differ for continuous actions
//   on.NAME             the same for one environment; a NAME without a version serves every version
#include <toml++/toml.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <stdexcept>
#include <string>

#include "algorithms/descriptor.hpp"
#include "algorithms/networks/network_setting.hpp"
#include "algorithms/tabular/epsilon_schedule.hpp"
#include "algorithms/tabular/table_presets.hpp"
#include "presets_text.hpp"

namespace prl {
namespace {

// The presets' texts point into these tables, which therefore live as long as the program. A file is parsed when it is
// first needed, since parsing them all takes a tenth of a start-up.
const toml::array& presets_in_file(std::string_view stem) {
  static std::mutex mutex;
  static std::map<std::string_view, toml::table> parsed;
  const std::scoped_lock lock(mutex);
  for (const auto& [name, text] : kPresetTexts) {
    if (name != stem) continue;
    if (!parsed.contains(name)) parsed.emplace(name, toml::parse(std::string_view(text)));
    return *parsed.at(name)["preset"].as_array();
  }
  throw std::logic_error("algorithms/presets/ lacks " + std::string(stem) + ".toml");
}

const toml::array& preset_tables(std::string_view rule) {
  return presets_in_file(descriptor_of(default_setting(rule)).capabilities.multi_agent ? "multi_agent" : rule);
}

[[noreturn]] void refuse_key(std::string_view key, const toml::node& node) {
  const std::string line = std::to_string(node.source().begin.line);
  throw std::logic_error("a preset cannot have this " + std::string(key) + ": see line " + line + " of its file");
}

template <typename Value>
Value preset_value(std::string_view key, const toml::node& node) {
  const std::optional<Value> value = node.value<Value>();
  if (!value) refuse_key(key, node);
  return *value;
}

void set_field(const SettingField& field, const toml::node& node) {
  if (auto* const* number = std::get_if<float*>(&field.value)) {
    **number = static_cast<float>(preset_value<double>(field.name, node));
  } else if (auto* const* count = std::get_if<int*>(&field.value)) {
    **count = preset_value<int>(field.name, node);
  } else if (auto* const* truth = std::get_if<bool*>(&field.value)) {
    **truth = preset_value<bool>(field.name, node);
  } else if (auto* const* widths = std::get_if<std::vector<int>*>(&field.value)) {
    if (!node.is_array()) refuse_key(field.name, node);
    (*widths)->clear();
    for (const toml::node& width : *node.as_array()) (*widths)->push_back(preset_value<int>(field.name, width));
  } else {
    const auto& choice = std::get<ChoiceField>(field.value);
    const auto chosen = std::ranges::find(choice.names, preset_value<std::string_view>(field.name, node));
    if (chosen == choice.names.end()) refuse_key(field.name, node);
    choice.choose(static_cast<std::size_t>(chosen - choice.names.begin()));
  }
}

void apply_table(const toml::table& table, RulePreset& preset) {
  std::vector<SettingField> fields = fields_of(preset.setting);
  std::ranges::move(fields_of(preset.network), std::back_inserter(fields));
  fields.push_back(count_field("envs", preset.environments, ""));
  fields.push_back(count_field("steps_per_round", preset.steps_per_round, ""));
  fields.push_back(truth_field("stagger_resets", preset.stagger_resets, ""));
  for (const auto& [written, node] : table) {
    const std::string_view key = written.str();
    if (const auto field = std::ranges::find(fields, key, &SettingField::name); field != fields.end()) {
      set_field(*field, node);
    } else if (key == "name") {
      preset.name = preset_value<std::string_view>(key, node);
    } else if (key == "description") {
      preset.description = preset_value<std::string_view>(key, node);
    } else if (key == "caveat") {
      preset.caveat = preset_value<std::string_view>(key, node);
    } else if (key == "steps") {
      preset.steps = preset_value<long>(key, node);
    } else if (key != "base" && key != "continuous" && key != "on") {
      refuse_key(key, node);
    }
  }
}

struct PresetRequest {
  std::string_view rule;
  std::string_view environment;
  ActionKind actions;
};

const toml::table& preset_table(std::string_view rule, std::string_view name) {
  for (const toml::node& preset : preset_tables(rule)) {
    if ((*preset.as_table())["name"].value<std::string_view>() == name) return *preset.as_table();
  }
  throw std::logic_error("the base of a preset does not exist: " + std::string(name));
}

RulePreset resolved_preset(const toml::table& table, const PresetRequest& request) {
  const std::string_view environment = request.environment;
  auto of_environment = table["on"][environment];
  if (!of_environment) of_environment = table["on"][environment.substr(0, environment.rfind("-v"))];

  RulePreset preset;
  preset.setting = default_setting(request.rule);
  const auto base = of_environment["base"] ? of_environment["base"] : table["base"];
  if (base) preset = resolved_preset(preset_table(request.rule, base.value_or(std::string_view())), request);

  apply_table(table, preset);
  const toml::table* const continuous = table["continuous"].as_table();
  if (continuous != nullptr && request.actions == ActionKind::kContinuous) apply_table(*continuous, preset);
  if (const toml::table* const own = of_environment.as_table()) {
    preset.caveat = {};
    apply_table(*own, preset);
  }
  return preset;
}

TablePreset table_preset_from(const toml::table& table) {
  const auto text = [&table](std::string_view key) { return preset_value<std::string_view>(key, table.at(key)); };
  return {.name = text("name"),
          .description = text("description"),
          .steps = preset_value<long>("steps", table.at("steps")),
          .step_size = text("step_size"),
          .epsilon = text("epsilon"),
          .local_updates = table["local_updates"].value_or(1)};
}

std::vector<RulePreset> presets_of_table(std::string_view rule) {
  std::vector<RulePreset> presets;
  for (const TablePreset& shared : table_presets()) {
    RulePreset& preset = presets.emplace_back();
    preset.name = shared.name;
    preset.description = shared.description;
    preset.network.hidden.clear();
    preset.setting = default_setting(rule);
    preset.steps_per_round = kTableStepsPerRound;
    preset.environments = 16;
    preset.steps = shared.steps;
    for (const SettingField& field : fields_of(preset.setting)) {
      if (field.name == "step_size") *std::get<std::string*>(field.value) = shared.step_size;
      if (field.name != "epsilon") continue;
      *std::get<std::string*>(field.value) = for_each_agent(shared.epsilon, static_cast<double>(shared.steps), 1);
    }
  }
  return presets;
}

}  // namespace

const std::vector<TablePreset>& table_presets() {
  static const std::vector<TablePreset> presets = [] {
    std::vector<TablePreset> listed;
    for (const toml::node& preset : presets_in_file("table")) listed.push_back(table_preset_from(*preset.as_table()));
    return listed;
  }();
  return presets;
}

const TablePreset* find_table_preset(std::string_view name) {
  const auto found = std::ranges::find(table_presets(), name, &TablePreset::name);
  return found == table_presets().end() ? nullptr : &*found;
}

std::vector<RulePreset> presets_of(std::string_view rule, std::string_view environment, ActionKind actions) {
  if (descriptor_of(default_setting(rule)).capabilities.table) return presets_of_table(rule);
  if (environment.starts_with("gym:")) environment.remove_prefix(4);
  // Gymnasium also registers LunarLander with continuous=true under a name of its own.
  if (environment.starts_with("LunarLander-") && actions == ActionKind::kContinuous) {
    environment = "LunarLanderContinuous";
  }
  std::vector<RulePreset> presets;
  for (const toml::node& table : preset_tables(rule)) {
    presets.push_back(resolved_preset(*table.as_table(), {rule, environment, actions}));
  }
  return presets;
}

}  // namespace prl
