#include "runner/config/observation_entries.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <nlohmann/json.hpp>

namespace prl {
namespace {

// Many environments declare a mask as a Box of floats, so only its name tells it from a reading.
bool is_mask_entry(std::string name, const nlohmann::json& part) {
  constexpr std::array kWordsOfMasks = {"mask", "legal", "valid", "avail"};
  for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  const auto is_in_name = [&name](const char* word) { return name.find(word) != std::string::npos; };
  if (name.ends_with("mask") || is_in_name("action_mask")) return true;
  const bool has_unit_bounds = part.value("low", nlohmann::json()) == 0 && part.value("high", nlohmann::json()) == 1;
  return has_unit_bounds && std::ranges::any_of(kWordsOfMasks, is_in_name);
}

bool holds_floats(const nlohmann::json& part) {
  const std::string dtype = part.value("dtype", "");
  // A space without a dtype reaches the module as a flat Box of floats.
  return dtype.starts_with("float") || dtype == "None";
}

}  // namespace

std::vector<ObservationEntry> entries_of_vector(const std::string& parts, const NetworkSpec& network) {
  const auto size = static_cast<std::size_t>(network.vector_size());
  if (size == 0) return {};
  if (parts.empty()) return {{.name = "observation", .columns = {0, size}}};
  std::vector<ObservationEntry> entries;
  std::size_t begin = 0;
  for (const nlohmann::json& part : nlohmann::json::parse(parts)) {
    if (part.at("kind") == "image") continue;
    std::string name = "observation";
    for (const nlohmann::json& key : part.at("path")) {
      name += "." + (key.is_string() ? key.get<std::string>() : key.dump());
    }
    const std::size_t end = begin + part.at("size").get<std::size_t>();
    entries.push_back({name, {begin, end}, holds_floats(part) && !is_mask_entry(name, part)});
    begin = end;
  }
  return entries;
}

std::vector<std::string> normalised_entries(const std::string& parts, const NetworkSpec& network) {
  std::vector<std::string> names;
  if (!network.normalise_observations) return names;
  for (const ObservationEntry& entry : entries_of_vector(parts, network)) {
    const bool is_raw =
        network.module != nullptr && std::ranges::count(network.module->description().raw_columns, entry.columns) > 0;
    if (!is_raw) names.push_back(entry.name);
  }
  return names;
}

}  // namespace prl
