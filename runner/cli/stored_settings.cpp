#include "runner/cli/stored_settings.hpp"

#include <fmt/format.h>

#include "runner/io/checkpoint_file.hpp"

namespace prl {

bool keeps_stored_settings(const CheckpointSetting& checkpoint) {
  return !checkpoint.resume.empty() && checkpoint.learner_from.empty();
}

std::optional<float> stored_setting(const CheckpointSetting& checkpoint, const std::string& name) {
  std::optional<float> value;
  if (!keeps_stored_settings(checkpoint)) return value;
  CheckpointFile("--resume", checkpoint.resume).read_header([&](const Json& header) {
    const Json stored = header.at("settings").value("/hyperparameters/" + name, Json());
    if (stored.is_number()) value = stored.get<float>();
  });
  return value;
}

std::string kept_setting_warning(const std::string& name, float stored) {
  return fmt::format("the resumed run keeps its stored {} of {}, although a new run with these options would differ",
                     name, stored);
}

}  // namespace prl
