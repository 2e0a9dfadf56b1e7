// The KEY=VALUE arguments that --env-arg and --network-arg hand to Python code.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runner/config/environment_choice.hpp"

namespace prl {

inline constexpr const char* kNetworkArgument = "--network-arg";

// Whether the option may be given several times.
inline bool takes_keywords(std::string_view option) {
  return option == kEnvironmentArgument || option == kNetworkArgument;
}

// The arguments sorted by key, with the last value of each. Throws UsageError, which names `option`.
std::vector<std::string> sorted_keywords(const char* option, const std::vector<std::string>& arguments);

// Throws UsageError, which names `options`. Policy files are JSON, so a run with other bytes would fail only at its end.
void require_utf8(const char* options, const std::string& name, const std::vector<std::string>& arguments);

}  // namespace prl
