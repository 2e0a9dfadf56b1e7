#include "core/process/installed_file.hpp"

#include <stdexcept>

namespace prl {

std::filesystem::path installed_file(const std::filesystem::path& name) {
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe");
  for (std::filesystem::path folder = program.parent_path();; folder = folder.parent_path()) {
    std::filesystem::path file = folder / "lib" / name;
    if (std::filesystem::exists(file)) return file;
    if (folder == folder.parent_path()) {
      throw std::runtime_error(name.string() + " was not found in a lib folder beside " + program.string() +
                               " or above it: run make build, or install the suite again");
    }
  }
}

}  // namespace prl
