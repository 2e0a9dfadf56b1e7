// Lets a resumed run keep a setting that an earlier release derived from the same command in another way.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "runner/config/run_configuration.hpp"

namespace prl {

// Whether the hyperparameters must be those of the checkpoint. With --learner-from they may differ.
bool keeps_stored_settings(const CheckpointSetting& checkpoint);

// A number among the hyperparameters that the run must keep, or nothing if it has no such one. Throws UsageError.
std::optional<float> stored_setting(const CheckpointSetting& checkpoint, const std::string& name);

// A schedule of epsilon that is `written` as a share of the run has been `resolved` for this run's length. A run that
// resumes with the same ends gets the stored schedule in its place, and a warning. Throws UsageError.
std::string resumed_schedule(const std::filesystem::path& resume, std::string_view written, std::string resolved);

// The warning that the run keeps the value `stored` of the setting `name`.
std::string kept_setting_warning(const std::string& name, float stored);

}  // namespace prl
