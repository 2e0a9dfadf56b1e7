// The launchers of Open MPI (mpirun) and of MPICH (Hydra): where they are, and what they must be told.
// python/prl/mpi_launcher.py has the same rules.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace prl {

struct MpirunChoice {
  std::filesystem::path path;         // It is empty if the PATH has no launcher of Open MPI.
  std::filesystem::path passed_over;  // This launcher of another library came before it, if any did.
};

MpirunChoice choose_mpirun();

// Whether this program's MPI library is another than Open MPI. MPICH and its descendants launch with Hydra.
bool launches_with_hydra();

// Returns the words that start `ranks` ranks of a command, and sets the variables that the launcher needs. A launcher of
// another library than this program's is passed over. Throws UsageError if there is only such a one.
std::vector<std::string> prepare_launcher(int ranks);

// A rank that fails before it has started MPI calls this just before it exits with `status`, so that the job ends too.
void end_job_before_mpi(int status);

// Hides a batch job's nodes from the launchers that this process starts, unless the user has chosen otherwise.
void ignore_allocation();

// Whether a launcher that this process starts is to listen on loopback alone: it has no other hosts, and PRL_OPEN_PORTS is
// not 1. Throws UsageError if its hosts are unknown, or if it cannot be confined.
bool keeps_launcher_on_loopback();

// Open MPI spends most of its start on looking for network cards and other devices, which ranks of one host do not use.
// Sets variables that leave out those searches and speed up messages in shared memory, for an mpirun that stays on this
// host. Sets none that the user has set, and none at all if the environment or a parameter file chooses or tunes a transport.
// With those defaults, an mpirun of Open MPI 4 also gets a session folder of its own.
void set_one_host_defaults(int open_mpi_major);

}  // namespace prl
