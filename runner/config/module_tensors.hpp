// Matches the tensors of a stored module with those of the module that a run has built (runner/io/stored_module.hpp).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "core/policies/network_module.hpp"

namespace prl {

// Throws UsageError unless both have the same tensors. With `may_refreeze`, other ones of them may be trainable.
void require_same_tensors(const ModuleDescription& stored, const ModuleDescription& built, const std::string& source,
                          bool may_refreeze);

struct ModuleTensors {
  std::vector<float> parameters;
  std::string constants;
};

// The stored values in the places that `built` has for them. Throws UsageError if one lies outside the stored bytes.
ModuleTensors rearranged_tensors(const ModuleDescription& stored, std::span<const float> parameters,
                                 const ModuleDescription& built);

// The names of the first frozen parameters and buffers, or "" if there are none.
std::string names_of_constants(const ModuleDescription& module);

}  // namespace prl
