#include "runner/io/stored_options.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "runner/config/spelling.hpp"
#include "runner/io/run_record.hpp"

namespace prl {
namespace {

Json::json_pointer pointer_to(const Option& option) { return Json::json_pointer("/" + option.key); }

const Json& recorded_value(const Option& option) {
  return option.record_value ? *option.record_value : option.value.current;
}

// The part of the mode that the result depends on, like "server --workers 2 --agree-every 1".
std::string defining_mode(const OptionList& options, const ModeDescriptor& mode, std::string agreement) {
  for (const std::string_view name : mode.defining_options) {
    const Option& option = *options.find(option_name(name));
    agreement += fmt::format(" {} {}", option.name, option_text(option.stored()));
  }
  return agreement;
}

// Settings are flat, so a list has an entry for each element, and an empty list is null.
Json defining_value(const Option& option, const Json& settings) {
  const std::string key = "/" + option.key;
  if (option.value.type != "WIDTHS") return settings.value(key, Json());
  if (settings.contains(key)) return "none";
  std::vector<std::string> widths;
  for (std::string element = key + "/0"; settings.contains(element);) {
    widths.push_back(settings.at(element).dump());
    element = fmt::format("{}/{}", key, widths.size());
  }
  return widths.empty() ? Json() : Json(fmt::format("{}", fmt::join(widths, ",")));
}

}  // namespace

Json recorded_options(const OptionList& options) {
  Json json;
  for (const Option& option : options.rows) {
    if (option.is_recorded) json[pointer_to(option)] = recorded_value(option);
  }
  return json;
}

void store_options(const OptionList& options, const Json& configuration, const ModeDescriptor& mode,
                   const std::string& agreement, Json& header) {
  Json settings;
  Json others = configuration;
  others.erase("hyperparameters");
  others.erase("initial_policy");
  for (const Option& option : options.rows) {
    if (option.resume == Resume::kDefining) {
      settings[pointer_to(option)] = option.checkpoint_value ? *option.checkpoint_value : recorded_value(option);
    } else if (option.resume != Resume::kNever) {
      others[option.setting()] = option.stored();
      if (option.stored().is_null()) others.erase(option.setting());
    }
  }
  settings["hyperparameters"] = configuration.at("hyperparameters");
  settings["agreement"] = defining_mode(options, mode, agreement);
  header["settings"] = redacted_configuration(settings).flatten();
  header["options"] = redacted_configuration(others);
}

Settings stored_settings(const OptionList& options, const Json& header) {
  Settings settings;
  for (const Option& option : options.rows) {
    if (option.resume == Resume::kNever) continue;
    const Json value = option.resume == Resume::kDefining ? defining_value(option, header.at("settings"))
                                                          : header.at("options").value(option.setting(), Json());
    if (!value.empty()) settings.set(option.name, option_text(value), Source::kCheckpoint);
  }
  return settings;
}

std::vector<std::string> stored_arguments(const Json& header, const char* key) {
  return header.at("options").value(key, std::vector<std::string>());
}

}  // namespace prl
