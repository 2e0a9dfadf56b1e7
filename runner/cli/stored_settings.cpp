#include "runner/cli/stored_settings.hpp"

#include <fmt/format.h>

#include "algorithms/tabular/epsilon_schedule.hpp"
#include "core/process/warning.hpp"
#include "runner/io/checkpoint_file.hpp"
#include "runner/process/mpi_job.hpp"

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

std::string resumed_schedule(const std::filesystem::path& resume, std::string_view written, std::string resolved) {
  if (resume.empty() || !written.ends_with('%')) return resolved;
  std::string stored;
  CheckpointFile("--resume", resume).read_header([&](const Json& header) {
    stored = header.at("settings").value("/hyperparameters/epsilon", "");
  });
  const std::size_t last_colon = resolved.rfind(':');
  if (!stored.starts_with(resolved.substr(0, last_colon + 1)) || resolved.ends_with('%')) return resolved;
  if (parse_epsilon(stored).steps != parse_epsilon(resolved).steps && launched_rank() == 0) {
    print_warning(
        fmt::format("the resumed run keeps its stored epsilon of {}, although a new run with these options "
                    "would differ",
                    stored));
  }
  return stored;
}

std::string kept_setting_warning(const std::string& name, float stored) {
  return fmt::format("the resumed run keeps its stored {} of {}, although a new run with these options would differ",
                     name, stored);
}

}  // namespace prl
