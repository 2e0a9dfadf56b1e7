#include "runner/process/mpi_job.hpp"

#include <fmt/format.h>

#include <array>
#include <cstdlib>
#include <sstream>
#include <stdexcept>

#include "parallel/transport/mpi/mpi_c.hpp"

namespace prl {
namespace {

struct LaunchedJob {
  int ranks = 0;
  int rank = 0;
  int ranks_on_host = 0;
  int rank_on_host = 0;
};

// The environment variables in which a launcher passes these four numbers.
struct LauncherNames {
  const char* ranks;
  const char* rank;
  const char* ranks_on_host;
  const char* rank_on_host;
};

int number_in(const char* text) { return static_cast<int>(std::strtol(text, nullptr, 10)); }

LaunchedJob launched_job() {
  constexpr LauncherNames kLaunchers[] = {
      {"OMPI_COMM_WORLD_SIZE", "OMPI_COMM_WORLD_RANK", "OMPI_COMM_WORLD_LOCAL_SIZE", "OMPI_COMM_WORLD_LOCAL_RANK"},
      {"PMI_SIZE", "PMI_RANK", "MPI_LOCALNRANKS", "MPI_LOCALRANKID"},
      {"MV2_COMM_WORLD_SIZE", "MV2_COMM_WORLD_RANK", "MV2_COMM_WORLD_LOCAL_SIZE", "MV2_COMM_WORLD_LOCAL_RANK"},
      // Under srun, only a step that was started for MPI has the first two variables. The third is a list like '4(x2),3',
      // in which rank 0's host comes first.
      {"SLURM_NTASKS", "PMIX_RANK", "SLURM_STEP_TASKS_PER_NODE", "SLURM_LOCALID"}};
  for (const LauncherNames& names : kLaunchers) {
    const char* ranks = std::getenv(names.ranks);
    const char* rank = std::getenv(names.rank);
    if (ranks == nullptr || rank == nullptr) continue;
    const char* on_host = std::getenv(names.ranks_on_host);
    const char* rank_on_host = std::getenv(names.rank_on_host);
    // srun --mpi=pmi2 sets only the first two of Hydra's variables.
    if (on_host == nullptr) on_host = std::getenv("SLURM_STEP_TASKS_PER_NODE");
    if (rank_on_host == nullptr) rank_on_host = std::getenv("SLURM_LOCALID");
    return {number_in(ranks), number_in(rank), number_in(on_host != nullptr ? on_host : ranks),
            number_in(rank_on_host != nullptr ? rank_on_host : rank)};
  }
  return {};
}

}  // namespace

MpiLibrary loaded_mpi_library() {
  std::array<char, MPI_MAX_LIBRARY_VERSION_STRING> text{};
  int length = 0;
  MPI_Get_library_version(text.data(), &length);  // allowed before MPI_Init
  const std::string whole = text.data();
  const std::string line = whole.substr(0, whole.find_first_of(",\n"));
  for (const auto& [name, start] : {std::pair("Open MPI", "Open MPI v"), std::pair("MPICH", "MPICH Version:")}) {
    if (!line.starts_with(start)) continue;
    std::string version;
    std::istringstream(line.substr(std::string_view(start).size())) >> version;
    return {name, version};
  }
  return {line, ""};
}

std::string open_mpi_version() {
  const MpiLibrary library = loaded_mpi_library();
  return library.name == "Open MPI" ? library.version : "";
}

int open_mpi_major() { return number_in(open_mpi_version().c_str()); }

double share_of_ranks_on_host() {
  const LaunchedJob job = launched_job();
  return job.ranks > 0 ? static_cast<double>(job.ranks_on_host) / job.ranks : 1.0;
}

int launched_ranks() { return launched_job().ranks; }
int launched_rank() { return launched_job().rank; }
int launched_rank_on_host() { return launched_job().rank_on_host; }

int cores_of_job(int usable_cores) {
  const LaunchedJob job = launched_job();
  return job.ranks_on_host > 0 ? usable_cores * job.ranks / job.ranks_on_host : usable_cores;
}

void check_joined_ranks(int joined) {
  if (joined > 1 || launched_ranks() <= 1) return;
  const MpiLibrary library = loaded_mpi_library();
  const char* const known_fault =
      library.name == "MPICH" ? "; the MPICH of Ubuntu 24.04 always does this, so take conda-forge's there" : "";
  throw std::runtime_error(
      fmt::format("the launcher started {} ranks, but each is alone in MPI: the launcher does not match prl's MPI "
                  "library, {} {}; put "
                  "that library's mpirun first on the PATH, or use srun --mpi=pmix{}",
                  launched_ranks(), library.name, library.version, known_fault));
}

}  // namespace prl
