// What can be set of a network; sizes of observations and actions come from the environment.
#pragma once

#include <vector>

#include "algorithms/setting_field.hpp"
#include "core/policies/network_layout.hpp"

namespace prl {

std::vector<SettingField> fields_of(NetworkSpec& network);

// Whether the setting of a network or an algorithm is about prl's own layers, which a user's module replaces.
bool is_setting_of_layers(std::string_view name);

}  // namespace prl
