#include "runner/config/module_tensors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstring>
#include <nlohmann/json.hpp>
#include <string_view>

#include "runner/config/validation_parts.hpp"

namespace prl {
namespace {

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
