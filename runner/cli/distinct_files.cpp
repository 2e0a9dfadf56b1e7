#include "runner/cli/distinct_files.hpp"

#include <fmt/format.h>

#include <map>

#include "runner/config/run_configuration.hpp"

namespace prl {
namespace {

std::filesystem::path resolved(const std::filesystem::path& path) {
  std::error_code error;
  const auto real = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  return error ? path : real;
}

bool continues(const std::string& output, const std::string& input) {
  if (output == "--checkpoint") return input == "--resume" || input == "--learner-from";
  return output == "--save-policy" && input == "--initial-policy";
}

}  // namespace

void require_distinct_files(const std::vector<NamedFile>& files) {
  std::map<std::string, std::filesystem::path> outputs;
  std::vector<NamedFile> others;
  for (const NamedFile& file : files) {
    if (file.option == "--checkpoint" || file.option == "--record" || file.option == "--save-policy" ||
        file.option == "--save-best-policy" || file.option == "--trace") {
      outputs[file.option] = file.path;
    } else {
      others.push_back(file);
    }
  }
  for (const auto& [option, path] : outputs) {
    for (const NamedFile& other : others) {
      if (continues(option, other.option) || resolved(path) != resolved(other.path)) continue;
      throw UsageError(fmt::format("{} and {} are both {}: give two files", other.option, option, path.string()));
    }
    others.push_back({option, path});
  }
}

}  // namespace prl
