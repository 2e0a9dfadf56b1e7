#include "runner/launch/mpi_launcher.hpp"

#include <dlfcn.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <system_error>
#include <thread>

#include "parallel/host/display_search.hpp"
#include "parallel/transport/mpi/mpi_c.hpp"
#include "parallel/transport/mpi/mpi_loopback.hpp"
#include "parallel/transport/mpi/mpich_memory.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/one_host_defaults.hpp"
#include "runner/launch/slurm_job.hpp"

namespace prl {
namespace {

std::vector<std::filesystem::path> folders_of_path() {
  const char* const variable = std::getenv("PATH");
  std::istringstream text(variable != nullptr ? variable : "");
  std::vector<std::filesystem::path> folders;
  for (std::string folder; std::getline(text, folder, ':');) folders.emplace_back(folder);
  return folders;
}

// MPICH's mpirun is a link to Hydra, or a script beside it. Asking for its version would slow down every start.
bool is_hydra(const std::filesystem::path& mpirun) {
  std::error_code ignored;
  const std::filesystem::path file = std::filesystem::canonical(mpirun, ignored);
  if (file.extension() == ".hydra") return true;
  const std::filesystem::path folder = file.parent_path();
  if (std::filesystem::exists(folder / "ompi_info", ignored)) return false;
  return std::filesystem::exists(folder / "mpiexec.hydra", ignored);
}

std::vector<std::string> prepare_open_mpi() {
  const MpirunChoice mpirun = choose_mpirun();
  if (mpirun.path.empty() && !mpirun.passed_over.empty()) {
    throw UsageError(fmt::format("{} belongs to another MPI library than prl's: put Open MPI's mpirun on the PATH",
                                 mpirun.passed_over.string()));
  }
  shelter_mpi_daemons();
  if (launcher_stays_on_this_host()) {
    preload_loopback_library();
    set_one_host_defaults(open_mpi_major());
  }
  // A whole path makes mpirun expect Open MPI in the same place on other hosts, so it is only given where it is needed.
  const std::string command = mpirun.passed_over.empty() ? "mpirun" : mpirun.path.string();
  // Oversubscription is always allowed: mpirun counts cores where prl counts the processors that it may use.
  std::vector<std::string> words = {command, "--bind-to", "none", "--oversubscribe"};
  if (::geteuid() == 0) words.emplace_back("--allow-run-as-root");
  return words;
}

// The Hydra that was installed with the loaded library comes before those of the PATH.
std::vector<std::string> prepare_hydra(int ranks) {
  std::vector<std::filesystem::path> folders = folders_of_path();
  if (Dl_info library{}; ::dladdr(::dlsym(RTLD_DEFAULT, "PMPI_Init"), &library) != 0) {
    folders.insert(folders.begin(), std::filesystem::path(library.dli_fname).parent_path() / "../bin");
  }
  for (const std::filesystem::path& folder : folders) {
    const std::filesystem::path hydra = folder / "mpiexec.hydra";
    // Only the exit codes tell a signal from an exit status (mpirun_output.hpp).
    if (::access(hydra.c_str(), X_OK) == 0) return {hydra.string(), "-bind-to", "none", "-print-all-exitcodes"};
  }
  throw UsageError(fmt::format(
      "mpiexec.hydra is not on the PATH: install it (Debian: mpich), or start prl by your launcher with {} ranks",
      ranks));
}

// Hydra leaves the other ranks in MPI_Init for ever, unless it gets the request that MPI_Abort would send. That function
// must not be called before MPI_Init, so the request is written here, in the protocol PMI-1.
void ask_hydra_to_abort(int status) {
  const char* const socket = std::getenv("PMI_FD");
  if (socket == nullptr || std::getenv("HYDI_CONTROL_FD") == nullptr) return;
  // A host's first rank names the cause, and Hydra drops the output that it has not yet passed on.
  std::this_thread::sleep_for(std::chrono::milliseconds(launched_rank_on_host() == 0 ? 1000 : 3000));
  // The other children of Hydra's proxy are the host's other ranks, which will be killed inside MPI_Init.
  std::ifstream ranks(fmt::format("/proc/{0}/task/{0}/children", ::getppid()));
  for (std::string rank; ranks >> rank;) unlink_memory_of_mpich(rank);
  const std::string request = fmt::format("cmd=abort exitcode={}\n", status);
  ::send(static_cast<int>(std::strtol(socket, nullptr, 10)), request.data(), request.size(), MSG_NOSIGNAL);
}

}  // namespace

MpirunChoice choose_mpirun() {
  MpirunChoice choice;
  for (const std::filesystem::path& folder : folders_of_path()) {
    // Debian installs both libraries into one folder.
    for (const char* name : {"mpirun", "mpirun.openmpi"}) {
      const std::filesystem::path mpirun = folder / name;
      if (::access(mpirun.c_str(), X_OK) != 0) continue;
      if (!is_hydra(mpirun)) {
        choice.path = mpirun;
        return choice;
      }
      choice.passed_over = mpirun;
    }
  }
  return choice;
}

bool launches_with_hydra() { return open_mpi_major() == 0; }

std::vector<std::string> prepare_launcher(int ranks) {
  skip_search_for_displays();
  std::vector<std::string> words = launches_with_hydra() ? prepare_hydra(ranks) : prepare_open_mpi();
  words.insert(words.end(), {"-n", std::to_string(ranks)});
  return words;
}

void end_job_before_mpi(int status) {
  let_other_ranks_start();
  int started = 0;
  MPI_Initialized(&started);
  if (started == 0 && launched_ranks() > 1) ask_hydra_to_abort(status);
}

}  // namespace prl
