// Starts this program under mpirun, or checks the launcher that has started it.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "runner/config/run_configuration.hpp"
#include "runner/process/mpi_job.hpp"

namespace prl {

// Throws UsageError where a launcher has started this process but the run has another number of `ranks`, or none of its
// own. `workers` is what was given for that many ranks.
void check_launched_ranks(CollectMode collect, int workers, int ranks);

// Runs `mpirun -n ranks <this program> arguments...` in this process's place, which ends with its exit status. Adds what
// mpirun needs to run as root, to run more ranks than it counts cores, and not to bind all ranks to one core. If a rank is
// killed, the last line names it and the run's `checkpoint`, where it has written one. Throws UsageError if there is no
// mpirun; does not return otherwise.
[[noreturn]] void start_under_mpirun(int ranks, const std::vector<std::string>& arguments,
                                     const std::filesystem::path& checkpoint = {});

// For a process that no launcher has started and that is going to start ranks itself: says the same to Open MPI's daemon,
// by its environment, and that it lives on when a rank dies. Before MPI_Init. There is no mpirun in between then, which
// under --enable-recovery forgets the exit status.
void prepare_to_start_ranks();

// Throws UsageError unless the MPI library lets a run outlive the ranks that it has spawned.
void require_recovering_mpi();

// Whether Open MPI's mpirun has started this process, and ends the run when a rank of any of its jobs dies.
bool mpirun_ends_with_a_rank();

// This program with these arguments, as another process has to name it.
std::vector<std::string> own_command(const std::vector<std::string>& arguments);

// For a rank that fails before it has started MPI. Open MPI 5 ends the job as soon as that rank exits. It may then cut off
// the rank that names the cause, and its mpirun crashes or hangs if another rank is just connecting to it.
void let_other_ranks_start();

}  // namespace prl
