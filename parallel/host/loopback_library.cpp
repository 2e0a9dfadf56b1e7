// libprl_loopback.so, which makes an MPI launcher listen on loopback (parallel/transport/mpi/mpi_loopback.hpp).
#include <dlfcn.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <system_error>

#include "parallel/transport/mpi/mpi_loopback_bind.hpp"

namespace prl {
namespace {

// Ranks and the user's environments must keep their sockets as they are.
void leave_preloaded_libraries() {
  Dl_info library{};
  const char* const given = std::getenv("LD_PRELOAD");
  if (given == nullptr || ::dladdr(reinterpret_cast<void*>(&leave_preloaded_libraries), &library) == 0) return;
  std::string libraries = ":" + std::string(given);
  const std::string own_entry = ":" + std::string(library.dli_fname);
  const std::size_t place = libraries.rfind(own_entry);
  if (place == std::string::npos) return;
  libraries.erase(place, own_entry.size());
  if (libraries.empty()) {
    ::unsetenv("LD_PRELOAD");
  } else {
    ::setenv("LD_PRELOAD", libraries.substr(1).c_str(), 1);
  }
}

// A script, or the mpirun of Open MPI 5, only starts the launcher that listens, and passes this library on to it.
bool is_launcher() {
  if (::dlsym(RTLD_DEFAULT, "orte_init") != nullptr || ::dlsym(RTLD_DEFAULT, "prte_init") != nullptr) return true;
  std::error_code ignored;
  return std::filesystem::read_symlink("/proc/self/exe", ignored).extension() == ".hydra";
}

[[gnu::constructor]] void confine_launcher() {
  if (!is_launcher()) return;
  bind_to_loopback(true);
  leave_preloaded_libraries();
}

}  // namespace
}  // namespace prl
