// Finds the files that are built and installed with the program.
#pragma once

#include <filesystem>

namespace prl {

// `name` in the folder lib beside the program or beside a folder above it, which holds in a build tree and in an
// installation. Throws std::runtime_error if there is none.
std::filesystem::path installed_file(const std::filesystem::path& name);

}  // namespace prl
