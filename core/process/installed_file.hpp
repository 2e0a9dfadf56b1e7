// Finds the files that are built and installed with the program.
#pragma once

#include <filesystem>

namespace prl {

// The path of `name` in the nearest folder lib beside or above the program. That finds it in a build tree and in an
// installation. Throws std::runtime_error if there is none.
std::filesystem::path installed_file(const std::filesystem::path& name);

}  // namespace prl
