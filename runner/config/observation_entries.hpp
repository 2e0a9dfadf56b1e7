// Which entries of an observation prl may normalise for a user's module.
//
// A module may compare an integer with a code, use it as an index, or test a mask against 0. It therefore gets integers
// and masks as they are. prl's own layers read no meaning into a value, so all of their vector is normalised.
#pragma once

#include <string>
#include <vector>

#include "core/policies/network_layout.hpp"
#include "core/policies/network_module.hpp"

namespace prl {

struct ObservationEntry {
  std::string name;  // "observation", followed by the keys, as in "observation.arm.angle"
  ColumnRange columns = {};
  bool real_valued = true;
};

// The entries of the observation's vector, which has no images. `parts` is EnvironmentInfo::observation_parts.
std::vector<ObservationEntry> entries_of_vector(const std::string& parts, const NetworkSpec& network);

// The names of the entries that this network gets normalised.
std::vector<std::string> normalised_entries(const std::string& parts, const NetworkSpec& network);

}  // namespace prl
