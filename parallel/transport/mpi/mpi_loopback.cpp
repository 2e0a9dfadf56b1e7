#include "parallel/transport/mpi/mpi_loopback.hpp"

#include <dlfcn.h>
#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>

#include "core/process/installed_file.hpp"
#include "parallel/transport/mpi/mpi_loopback_bind.hpp"
#include "parallel/transport/mpi/mpi_session.hpp"

namespace prl {
namespace {

constexpr const char* kIncludedInterfaces = "OMPI_MCA_btl_tcp_if_include";

std::string text_of_variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

// The file of the loaded Open MPI, or an empty path with another MPI library.
std::filesystem::path open_mpi_library() {
  Dl_info library{};
  if (::dladdr(::dlsym(RTLD_DEFAULT, "ompi_mpi_init"), &library) == 0) return {};
  return library.dli_fname;
}

bool file_chooses_interfaces(const std::filesystem::path& path) {
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.find("btl_tcp_if_") < line.find('#')) return true;
  }
  return false;
}

// Asking the library for its parameters would load all of its components, which is slow.
bool user_chooses_interfaces(const std::filesystem::path& library) {
  if (std::getenv(kIncludedInterfaces) != nullptr) return true;
  if (std::getenv("OMPI_MCA_btl_tcp_if_exclude") != nullptr) return true;
  const std::array<std::filesystem::path, 3> files = {text_of_variable("HOME") + "/.openmpi/mca-params.conf",
                                                      library.parent_path() / "../etc/openmpi-mca-params.conf",
                                                      "/etc/openmpi/openmpi-mca-params.conf"};
  return std::ranges::any_of(files, file_chooses_interfaces);
}

// A name for the library without the blanks and colons at which LD_PRELOAD is split, or "" if there is no library.
std::string open_loopback_library() {
  try {
    const int descriptor = ::open(installed_file("libprl_loopback.so").c_str(), O_RDONLY | O_CLOEXEC);
    return std::filesystem::canonical("/proc/self") / "fd" / std::to_string(descriptor);
  } catch (const std::runtime_error&) {
    return "";  // A user's own program that links prl has no lib folder.
  }
}

const std::string& loopback_library() {
  static const std::string name = open_loopback_library();
  return name;
}

}  // namespace

void choose_loopback() {
  const std::filesystem::path library = open_mpi_library();
  if (!library.empty() && user_chooses_interfaces(library)) return;
  // UCX and libfabric, which both MPI libraries may use, bind each interface by its own address.
  for (const char* name : {kIncludedInterfaces, "UCX_NET_DEVICES", "FI_TCP_IFACE", "FI_NET_IFACE", "FI_SOCKETS_IFACE",
                           "MPIR_CVAR_NEMESIS_TCP_NETWORK_IFACE"}) {
    ::setenv(name, "lo", 0);
  }
}

bool loopback_is_chosen() { return text_of_variable(kIncludedInterfaces) == "lo"; }

bool job_has_one_host() {
  if (!launched_by_mpi()) return true;
  const std::string local_ranks_of_hydra = text_of_variable("MPI_LOCALNRANKS");
  if (!local_ranks_of_hydra.empty()) return local_ranks_of_hydra == text_of_variable("PMI_SIZE");
  const std::string ranks = text_of_variable("OMPI_COMM_WORLD_SIZE");
  if (ranks.empty()) return text_of_variable("SLURM_STEP_NUM_NODES") == "1";
  return ranks == text_of_variable("OMPI_COMM_WORLD_LOCAL_SIZE");
}

bool has_loopback_library() { return !loopback_library().empty(); }

void preload_loopback_library() {
  const std::string& library = loopback_library();
  if (library.empty()) return;
  const std::string others = text_of_variable("LD_PRELOAD");
  ::setenv("LD_PRELOAD", (others.empty() ? library : others + ":" + library).c_str(), 1);
}

LoopbackStart::LoopbackStart() {
  if (!loopback_is_chosen()) return;
  bind_to_loopback(true);
  if (launched_by_mpi() || open_mpi_library().empty()) return;
  if (const char* const given = std::getenv("LD_PRELOAD")) users_preload_ = given;
  preloads_ = true;
  preload_loopback_library();
}

LoopbackStart::~LoopbackStart() {
  bind_to_loopback(false);
  if (!preloads_) return;
  if (users_preload_) {
    ::setenv("LD_PRELOAD", users_preload_->c_str(), 1);
  } else {
    ::unsetenv("LD_PRELOAD");
  }
}

}  // namespace prl
