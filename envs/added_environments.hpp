// Tells a program's own C++ environments from those that come with prl.
#pragma once

#include <string_view>

namespace prl {

// Whether add_environment() has added an environment of that name.
bool is_added_environment(std::string_view name);

}  // namespace prl
