#include "runner/launch/mpi_launcher.hpp"

#include <dlfcn.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <iterator>
#include <sstream>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <vector>

#include "core/process/subprocess.hpp"
#include "parallel/host/display_search.hpp"
#include "parallel/transport/mpi/mpi_c.hpp"
#include "parallel/transport/mpi/mpi_loopback.hpp"
#include "parallel/transport/mpi/mpich_memory.hpp"
#include "runner/launch/mpi_launch.hpp"
#include "runner/launch/slurm_job.hpp"

namespace prl {
namespace {

constexpr const char* kNoBatchSystems = "^slurm,tm,lsf,gridengine";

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
  // If Slurm's name for the node is not the host's, mpirun would take it for another host and start a daemon there.
  if (is_on_only_node_of_job()) ignore_allocation();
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
    // Only the exit codes tell a signal from an exit status (mpirun_process.hpp).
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

std::string variable_or_empty(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? value : "";
}

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(starts, [text](std::string_view start) { return text.starts_with(start); });
}

bool contains_any(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [text](std::string_view word) { return text.find(word) != std::string::npos; });
}

// The lines of a configuration file, without comments and blanks. A missing file has no lines.
std::vector<std::string> entries_of(const std::filesystem::path& path) {
  std::vector<std::string> entries;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    line = line.substr(0, line.find('#'));
    std::erase_if(line, [](unsigned char letter) { return std::isspace(letter) != 0; });
    if (!line.empty()) entries.push_back(line);
  }
  return entries;
}

// The configuration folder of the mpirun that prl starts, or an empty path. Asking ompi_info or the library would load
// the very components that take so long.
std::filesystem::path mpi_configuration_folder() {
  const std::filesystem::path mpirun = choose_mpirun().path;
  if (mpirun.empty()) return {};
  std::error_code ignored;
  const std::filesystem::path prefix = std::filesystem::canonical(mpirun, ignored).parent_path().parent_path();
  const std::filesystem::path configuration = prefix == "/usr" ? "/etc/openmpi" : prefix / "etc";
  return std::filesystem::exists(configuration / "openmpi-mca-params.conf", ignored) ? configuration : "";
}

// Whether a parameter, as NAME=VALUE, may name other hosts, by itself or through further settings.
bool may_name_hosts(std::string_view parameter) {
  const std::size_t equals = parameter.find('=');
  // Files may also hold options of mpirun.
  if (equals == std::string::npos || parameter.starts_with('-')) return true;
  const std::string_view name = parameter.substr(0, equals);
  const std::string_view value = parameter.substr(equals + 1);
  if (contains_any(name, {"hostfile", "dash_host", "rankfile", "rank_file"})) return value != "none";
  return contains_any(name, {"param_file", "file_prefix"});
}

// Whether a parameter allows shared memory through the ob1 layer.
bool parameter_allows_defaults(std::string_view parameter) {
  const std::size_t equals = parameter.find('=');
  const std::string_view name = parameter.substr(0, equals);
  const std::string_view value = parameter.substr(equals + 1);
  if (name == "pml" || name == "mtl" || name == "btl") {
    // Distributions exclude some network libraries, none of which the defaults name.
    return value == "ob1" || (value.starts_with('^') && !contains_any(value, {"ob1", "vader", "sm", "self"}));
  }
  if (name.starts_with("btl_")) return starts_with_any(name, {"btl_base_", "btl_tcp_"});
  const bool tunes_transport = starts_with_any(name, {"pml_", "mtl_", "opal_common_"});
  return !tunes_transport && !contains_any(name, {"env_list", "mapping_policy", "rmaps_dist"});
}

bool has_variable(std::initializer_list<std::string_view> starts) {
  return std::ranges::any_of(own_variables(),
                             [starts](const auto& variable) { return starts_with_any(variable, starts); });
}

std::vector<std::filesystem::path> open_mpi_parameter_files(const std::filesystem::path& system) {
  const std::filesystem::path home = variable_or_empty("HOME");
  return {home / ".openmpi/mca-params.conf", home / ".prte/mca-params.conf", system / "openmpi-mca-params.conf",
          system / "openmpi-mca-params-override.conf"};
}

// Distributions package the launcher of Open MPI 5 separately.
std::vector<std::filesystem::path> folders_of_prte(const std::filesystem::path& system) {
  return {system, system / "../prte", system / "../prrte"};
}

// The parameters of the environment and of all files, as NAME=VALUE.
std::vector<std::string> given_parameters(const std::filesystem::path& system) {
  std::vector<std::string> parameters;
  for (const std::string& variable : own_variables()) {
    if (!starts_with_any(variable, {"OMPI_MCA_", "PRTE_MCA_"})) continue;
    parameters.push_back(variable.substr(std::string_view("OMPI_MCA_").size()));
  }
  std::vector<std::filesystem::path> files = open_mpi_parameter_files(system);
  for (const std::filesystem::path& folder : folders_of_prte(system)) files.push_back(folder / "prte-mca-params.conf");
  for (const std::filesystem::path& file : files) std::ranges::move(entries_of(file), std::back_inserter(parameters));
  return parameters;
}

// hwloc would read every PCI device, and its plugins would look for GPUs and displays. CPUs and caches are still found.
void skip_search_for_devices() {
  for (const char* name : {"HWLOC_COMPONENTS", "HWLOC_PLUGINS_PATH", "HWLOC_XMLFILE", "HWLOC_SYNTHETIC"}) {
    if (std::getenv(name) != nullptr) return;
  }
  ::setenv("HWLOC_COMPONENTS", "-linuxio,-pci", 0);
  ::setenv("HWLOC_PLUGINS_PATH", "", 0);
}

bool places_session_folder(std::string_view parameter) {
  return contains_any(parameter.substr(0, parameter.find('=')), {"tmpdir_base", "session_dir"});
}

// Launchers of Open MPI 4 that start together race for a common session folder, and the loser fails
// (https://github.com/open-mpi/ompi/issues/8510). mpirun creates the folder that is named here, and removes it.
void name_own_session_folder(const std::vector<std::string>& parameters) {
  if (std::ranges::any_of(parameters, places_session_folder)) return;
  std::error_code error;
  const std::filesystem::path parent = std::filesystem::temp_directory_path(error);
  if (error) return;
  const std::string name = "ompi.prl." + std::to_string(::getuid()) + "." + std::to_string(::getpid());
  ::setenv("OMPI_MCA_orte_top_session_dir", (parent / name).c_str(), 0);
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

void ignore_allocation() {
  ::setenv("OMPI_MCA_ras", kNoBatchSystems, 0);
  ::setenv("OMPI_MCA_plm", "^slurm,tm,lsf", 0);
  ::setenv("PRTE_MCA_ras", "^slurm,pbs,lsf,gridengine", 0);
  ::setenv("PRTE_MCA_plm", "^slurm,tm,lsf", 0);
}

bool launcher_stays_on_this_host() {
  const bool in_batch_job = has_variable({"SLURM_JOB", "PBS_JOBID", "LSB_JOBID", "PE_HOSTFILE"});
  const bool ignores_allocation = variable_or_empty("OMPI_MCA_ras") == kNoBatchSystems;
  if (in_batch_job && !ignores_allocation) return false;
  if (has_variable({"FLUX_", "OPAL_PREFIX", "OPAL_SYSCONFDIR", "PRTE_PREFIX"})) return false;
  const std::filesystem::path system = mpi_configuration_folder();
  if (system.empty() || !entries_of(system / "openmpi-default-hostfile").empty()) return false;
  for (const std::filesystem::path& folder : folders_of_prte(system)) {
    if (!entries_of(folder / "prte-default-hostfile").empty()) return false;
  }
  return std::ranges::none_of(given_parameters(system), may_name_hosts);
}

void set_one_host_defaults(int open_mpi_major) {
  if (has_variable({"UCX_", "PSM_", "PSM2_", "FI_"})) return;
  const std::vector<std::string> parameters = given_parameters(mpi_configuration_folder());
  if (!std::ranges::all_of(parameters, parameter_allows_defaults)) return;
  ::setenv("OMPI_MCA_pml", "ob1", 0);
  const std::string shared_memory = open_mpi_major < 5 ? "vader" : "sm";
  ::setenv("OMPI_MCA_btl", ("self," + shared_memory).c_str(), 0);
  // A message above the eager limit costs a handshake and a system call. 32 KiB holds half the gradient of two 64x64
  // networks.
  ::setenv(("OMPI_MCA_btl_" + shared_memory + "_eager_limit").c_str(), "32768", 0);
  skip_search_for_devices();
  if (open_mpi_major < 5) name_own_session_folder(parameters);
}

}  // namespace prl
