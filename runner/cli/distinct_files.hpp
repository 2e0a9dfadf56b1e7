// Refuses a command whose output would replace one of its inputs, or another of its outputs.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace prl {

struct NamedFile {
  std::string option;
  std::filesystem::path path;
};

// Links and other paths to one file count as that file. A checkpoint may replace the checkpoint that a run starts from,
// and a policy the policy. Of an output that is named twice, the last counts. Throws UsageError.
void require_distinct_files(const std::vector<NamedFile>& files);

}  // namespace prl
