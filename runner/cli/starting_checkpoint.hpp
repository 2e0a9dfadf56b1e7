// The checkpoint that a run starts from, for settings that must stay as that checkpoint's run had them.
#pragma once

#include <functional>

#include "runner/config/run_configuration.hpp"
#include "runner/io/checkpoint_file.hpp"

namespace prl {

// Passes `read` the header of the file of --resume, or else of --learner-from. Does nothing without a readable one:
// the run reports that when it opens the file, and prl tune configures trials whose files do not exist yet.
inline void read_starting_checkpoint(const CheckpointSetting& checkpoint,
                                     const std::function<void(const Json& header)>& read) {
  const std::filesystem::path& file = checkpoint.resume.empty() ? checkpoint.learner_from : checkpoint.resume;
  if (file.empty()) return;
  try {
    CheckpointFile("", file).read_header(read);
  } catch (const UsageError&) {  // NOLINT(bugprone-empty-catch): see above
  }
}

}  // namespace prl
