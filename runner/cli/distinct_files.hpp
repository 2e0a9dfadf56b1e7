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

// Throws UsageError if an output is another of the files, also through a link. A checkpoint or a policy may replace the
// one that the run starts from. If an output option is given twice, only its last value counts.
void require_distinct_files(const std::vector<NamedFile>& files);

}  // namespace prl
